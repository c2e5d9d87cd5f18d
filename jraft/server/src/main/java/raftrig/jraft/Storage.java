package raftrig.jraft;

import com.alipay.sofa.jraft.core.DefaultJRaftServiceFactory;
import com.alipay.sofa.jraft.option.NodeOptions;
import com.alipay.sofa.jraft.option.RaftOptions;
import com.alipay.sofa.jraft.storage.LogStorage;
import com.alipay.sofa.jraft.storage.RaftMetaStorage;
import com.alipay.sofa.jraft.storage.SnapshotStorage;
import com.alipay.sofa.jraft.storage.impl.RocksDBLogStorage;
import com.alipay.sofa.jraft.storage.snapshot.local.LocalSnapshotStorage;
import com.alipay.sofa.jraft.util.StorageOptionsFactory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.rocksdb.NativeLibraryLoader;
import raftrig.gateway.DataDir;
import raftrig.gateway.Node;
import raftrig.gateway.SyncedMark;

/** The library's default stores, observed for the node's status. */
final class Storage extends DefaultJRaftServiceFactory {
    private final SyncedMark mark;
    private LocalSnapshotStorage snapshots;
    private LogStore log;
    private RaftMetaStorage meta;

    Storage(Node node, NodeOptions options, long walBytes) throws IOException {
        mark = new SyncedMark(node.directory());
        loadRocksDb();
        StorageOptionsFactory.registerRocksDBOptions(RocksDBLogStorage.class, StorageOptionsFactory.getDefaultRocksDBOptions()
            .setMaxTotalWalSize(walBytes)
            .setAllowFAllocate(node.durable() != Node.Durable.MEMORY)); // a tmpfs would allocate every page at once
        options.setLogUri(folder(node, "log"));
        options.setRaftMetaUri(folder(node, "meta"));
        options.setSnapshotUri(folder(node, "snapshot"));
        options.setServiceFactory(this);
    }

    /** RocksDB would remove its unpacked native library only at an orderly exit. */
    private static void loadRocksDb() throws IOException {
        Path dir = Files.createTempDirectory("raftrig-jraft");
        try {
            NativeLibraryLoader.getInstance().loadLibrary(dir.toString());
        } finally {
            DataDir.delete(dir);
        }
    }

    /** The library would create the folder without syncing its name. */
    private static String folder(Node node, String name) throws IOException {
        Path dir = node.directory().resolve(name);
        DataDir.create(dir);
        return dir.toString();
    }

    long firstIndex() {
        return log.firstIndex();
    }

    long snapshotIndex() {
        return snapshots.getLastSnapshotIndex();
    }

    long term() {
        return meta.getTerm();
    }

    @Override
    public RaftMetaStorage createRaftMetaStorage(String uri, RaftOptions options) {
        meta = super.createRaftMetaStorage(uri, options);
        return meta;
    }

    @Override
    public SnapshotStorage createSnapshotStorage(NodeOptions options) {
        snapshots = (LocalSnapshotStorage) super.createSnapshotStorage(options);
        return snapshots;
    }

    @Override
    public LogStorage createLogStorage(String uri, RaftOptions options) {
        log = new LogStore(uri, options, mark);
        return log;
    }
}
