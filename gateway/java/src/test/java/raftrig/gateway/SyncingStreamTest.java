package raftrig.gateway;

import static raftrig.gateway.SyncingStream.BYTES_PER_SYNC;
import static raftrig.gateway.Tests.equal;
import static raftrig.gateway.Tests.fails;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;

final class SyncingStreamTest {
    private SyncingStreamTest() {}

    static void testSyncsEachPieceWhateverTheSizeOfTheWrites() throws IOException {
        byte[] data = new byte[3 * BYTES_PER_SYNC + 100];
        new Random(1).nextBytes(data);
        for (int size : new int[] {1000, BYTES_PER_SYNC, data.length}) {
            ByteArrayOutputStream file = new ByteArrayOutputStream();
            List<Integer> syncedAt = new ArrayList<>();
            OutputStream out = new SyncingStream(file, () -> syncedAt.add(file.size()));
            out.write(data[0]);
            for (int at = 1; at < data.length; at += size) {
                out.write(data, at, Math.min(size, data.length - at));
            }
            equal(List.of(BYTES_PER_SYNC, 2 * BYTES_PER_SYNC, 3 * BYTES_PER_SYNC), syncedAt);
            equal(data, file.toByteArray());
        }
    }

    static void testAFailedSyncFailsTheWrite() {
        OutputStream out = new SyncingStream(OutputStream.nullOutputStream(), () -> {
            throw new IOException("no space");
        });
        fails(IOException.class, "no space", () -> out.write(new byte[BYTES_PER_SYNC]));
    }
}
