package raftrig.ratis;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import java.util.zip.CRC32C;
import org.apache.ratis.thirdparty.com.google.protobuf.CodedInputStream;

/** Reads the files of Ratis's log without changing them. Ratis itself truncates them at the first damaged entry. */
final class Segments {
    private static final Pattern NAME = Pattern.compile("log_(?:inprogress_)?(\\d+)(?:-\\d+)?");
    private static final ByteBuffer HEADER = ByteBuffer.wrap(new byte[] {'R', 'a', 'f', 't', 'L', 'o', 'g', '1'});

    private Segments() {}

    /** Returns the index up to which intact entries continue a snapshot. Without a snapshot, snapshotIndex is -1. */
    static long lastIntact(Path dir, long snapshotIndex) throws IOException {
        Map<Long, Path> byFirstIndex = new TreeMap<>();
        try (Stream<Path> files = Files.list(dir)) {
            files.forEach(file -> {
                Matcher name = NAME.matcher(file.getFileName().toString());
                if (name.matches()) {
                    byFirstIndex.put(Long.parseLong(name.group(1)), file);
                }
            });
        }
        long last = snapshotIndex;
        for (Map.Entry<Long, Path> segment : byFirstIndex.entrySet()) {
            if (segment.getKey() <= last + 1) {
                last = Math.max(last, segment.getKey() + intactEntries(Files.readAllBytes(segment.getValue())) - 1);
            }
        }
        return last;
    }

    private static int intactEntries(byte[] segment) {
        int offset = HEADER.capacity();
        if (segment.length < offset || !HEADER.equals(ByteBuffer.wrap(segment, 0, offset))) {
            return 0;
        }
        int count = 0;
        for (int size; (size = intactSize(segment, offset)) > 0; offset += size) {
            count++;
        }
        return count;
    }

    /** An entry is its length as a varint, its content, and the checksum of both. Returns 0 if none is at the offset. */
    private static int intactSize(byte[] segment, int offset) {
        try {
            CodedInputStream in = CodedInputStream.newInstance(segment, offset, segment.length - offset);
            in.skipRawBytes(in.readRawVarint32());
            CRC32C checksum = new CRC32C();
            checksum.update(segment, offset, in.getTotalBytesRead());
            return Integer.reverseBytes(in.readRawLittleEndian32()) == (int) checksum.getValue() ? in.getTotalBytesRead() : 0;
        } catch (IOException e) {
            return 0; // it ends beyond the file
        }
    }
}
