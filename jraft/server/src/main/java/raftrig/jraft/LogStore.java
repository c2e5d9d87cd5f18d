package raftrig.jraft;

import com.alipay.sofa.jraft.entity.LogEntry;
import com.alipay.sofa.jraft.option.LogStorageOptions;
import com.alipay.sofa.jraft.option.RaftOptions;
import com.alipay.sofa.jraft.storage.impl.RocksDBLogStorage;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;
import raftrig.gateway.SyncedMark;

/** The library's default log store. It compacts one snapshot later, and refuses to start if RocksDB has lost synced entries. */
final class LogStore extends RocksDBLogStorage {
    private final SyncedMark mark;
    private final boolean syncs;
    private volatile long firstIndex;

    private interface MarkUpdate {
        void run() throws IOException;
    }

    LogStore(String uri, RaftOptions options, SyncedMark mark) {
        super(uri, options);
        this.mark = mark;
        syncs = options.isSync();
    }

    /** The first entry that the library still uses. getFirstLogIndex may write to the store, so only the log's own thread calls it. */
    long firstIndex() {
        return firstIndex;
    }

    @Override
    public boolean init(LogStorageOptions options) {
        if (!super.init(options)) {
            return false;
        }
        unchecked(() -> mark.check(getLastLogIndex()));
        firstIndex = getFirstLogIndex();
        return true;
    }

    @Override
    public int appendEntries(List<LogEntry> entries) {
        int appended = super.appendEntries(entries);
        if (syncs && appended > 0) {
            unchecked(() -> mark.raise(entries.get(appended - 1).getId().getIndex()));
        }
        return appended;
    }

    /**
     * Deletes only what the previous call gave up. LogManagerImpl.getEntry reads the store after it has released its lock,
     * and stops the node if the entry has gone meanwhile.
     */
    @Override
    public boolean truncatePrefix(long firstIndexKept) {
        long previous = firstIndex;
        firstIndex = firstIndexKept;
        long last = getLastLogIndex();
        // After an installed snapshot, the old entries would be followed by a gap.
        boolean installed = firstIndexKept > last + 1;
        if (!installed && firstIndexKept <= previous) {
            return true;
        }
        long first = installed ? firstIndexKept : previous;
        if (first > last) {
            unchecked(() -> mark.lower(0));
        }
        return super.truncatePrefix(first);
    }

    @Override
    public boolean truncateSuffix(long lastIndexKept) {
        unchecked(() -> mark.lower(lastIndexKept < firstIndex ? 0 : lastIndexKept));
        return super.truncateSuffix(lastIndexKept);
    }

    @Override
    public boolean reset(long nextLogIndex) {
        unchecked(() -> mark.lower(0));
        firstIndex = nextLogIndex;
        return super.reset(nextLogIndex);
    }

    /** The library stops the node at an exception from its store. */
    private static void unchecked(MarkUpdate update) {
        try {
            update.run();
        } catch (IOException e) {
            throw new UncheckedIOException(e.getMessage(), e);
        }
    }
}
