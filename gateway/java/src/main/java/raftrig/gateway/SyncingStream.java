package raftrig.gateway;

import java.io.IOException;
import java.io.OutputStream;
import java.util.Objects;

/** Syncs a file in pieces, so that it never has a backlog for which the log's syncs must wait. The caller syncs the rest, and closes it. */
final class SyncingStream extends OutputStream {
    /** The default of CockroachDB's kv.snapshot_sst.sync_size. All adapters that write their own snapshots use it. */
    static final int BYTES_PER_SYNC = 512 << 10;

    interface Sync {
        void run() throws IOException;
    }

    private final OutputStream file;
    private final Sync sync;
    private int unsynced;

    /** The file's stream must not buffer. */
    SyncingStream(OutputStream file, Sync sync) {
        this.file = file;
        this.sync = sync;
    }

    @Override
    public void write(int b) throws IOException {
        write(new byte[] {(byte) b});
    }

    @Override
    public void write(byte[] bytes, int offset, int length) throws IOException {
        Objects.checkFromIndexSize(offset, length, bytes.length);
        for (int written = 0; written < length; ) {
            int n = Math.min(length - written, BYTES_PER_SYNC - unsynced);
            file.write(bytes, offset + written, n);
            written += n;
            unsynced += n;
            if (unsynced == BYTES_PER_SYNC) {
                unsynced = 0;
                sync.run();
            }
        }
    }
}
