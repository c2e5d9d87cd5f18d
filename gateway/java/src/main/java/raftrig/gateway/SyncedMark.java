package raftrig.gateway;

import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;

/**
 * An index up to which a log is known to be synced. Stores discard everything after a damaged entry, because a power failure
 * leaves such a tail. The mark tells that from the loss of synced entries. Raising it needs no sync, because an older
 * value is also true.
 */
public final class SyncedMark {
    private final Path path;
    private final FileChannel file;
    /** The index and its complement. */
    private final ByteBuffer bytes = ByteBuffer.allocateDirect(2 * Long.BYTES);
    private long index;

    /** Opens the mark in a node's directory. A missing or damaged one claims nothing. */
    public SyncedMark(Path dir) throws IOException {
        path = dir.resolve("synced");
        file = FileChannel.open(path, CREATE, READ, WRITE);
        boolean intact = file.read(bytes, 0) == bytes.capacity() && bytes.getLong(0) == ~bytes.getLong(Long.BYTES);
        write(intact ? bytes.getLong(0) : 0);
    }

    /** Refuses a log that was recovered only up to last. */
    public synchronized void check(long last) throws IOException {
        if (last < index) {
            throw new IOException("data directory " + path.getParent() + ": the log is damaged: it was synced up to entry " + index
                + ", but ends at " + last + ": replace this node");
        }
    }

    /** Follows a sync. */
    public synchronized void raise(long synced) throws IOException {
        if (synced > index) {
            write(synced);
        }
    }

    /** Precedes the removal of the entries after kept. */
    public synchronized void lower(long kept) throws IOException {
        if (kept < index) {
            write(kept);
            file.force(false);
        }
    }

    private void write(long value) throws IOException {
        file.write(bytes.clear().putLong(value).putLong(~value).flip(), 0);
        index = value;
    }
}
