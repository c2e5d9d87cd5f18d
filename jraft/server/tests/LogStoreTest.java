package raftrig.jraft;

import com.alipay.sofa.jraft.FSMCaller;
import com.alipay.sofa.jraft.Status;
import com.alipay.sofa.jraft.conf.ConfigurationManager;
import com.alipay.sofa.jraft.core.NodeMetrics;
import com.alipay.sofa.jraft.entity.EnumOutter.EntryType;
import com.alipay.sofa.jraft.entity.LogEntry;
import com.alipay.sofa.jraft.entity.LogId;
import com.alipay.sofa.jraft.entity.RaftOutter.SnapshotMeta;
import com.alipay.sofa.jraft.entity.codec.v2.LogEntryV2CodecFactory;
import com.alipay.sofa.jraft.option.LogManagerOptions;
import com.alipay.sofa.jraft.option.RaftOptions;
import com.alipay.sofa.jraft.storage.LogManager;
import com.alipay.sofa.jraft.storage.LogStorage;
import com.alipay.sofa.jraft.storage.impl.LogManagerImpl;
import com.alipay.sofa.jraft.storage.impl.RocksDBLogStorage;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import raftrig.gateway.DataDir;
import raftrig.gateway.SyncedMark;

/** The log store under the library's own log manager. */
final class LogStoreTest {
    private final LogManager log = new LogManagerImpl();
    private final List<String> errors = new CopyOnWriteArrayList<>();
    private final LogStorage store;
    /** Runs once, between the manager's check of an index and its read of the store. */
    private Runnable beforeRead;

    private LogStoreTest(LogStorage store) {
        this.store = store;
        LogManagerOptions options = new LogManagerOptions();
        options.setGroupId("test");
        options.setConfigurationManager(new ConfigurationManager());
        options.setLogEntryCodecFactory(LogEntryV2CodecFactory.getInstance());
        options.setNodeMetrics(new NodeMetrics(false));
        options.setRaftOptions(new RaftOptions());
        options.setFsmCaller(proxy(FSMCaller.class, (self, method, args) -> errors.add(Arrays.toString(args))));
        options.setLogStorage(proxy(LogStorage.class, (self, method, args) -> {
            if (method.getName().equals("getEntry") && beforeRead != null) {
                Runnable action = beforeRead;
                beforeRead = null;
                action.run();
            }
            try {
                return method.invoke(store, args);
            } catch (InvocationTargetException e) {
                throw e.getCause();
            }
        }));
        check(log.init(options), "the log did not open");
    }

    public static void main(String[] args) throws IOException {
        Path root = Files.createTempDirectory("raftrig-jraft-");
        try {
            List<String> stock = new LogStoreTest(new RocksDBLogStorage(root + "/stock", new RaftOptions())).readDuringCompaction();
            check(stock.toString().contains("Corrupted entry"), "the library no longer has the race: " + stock);
            List<String> ours = open(root.resolve("race")).readDuringCompaction();
            check(ours.isEmpty(), ours);
            compactsOneSnapshotLater(root.resolve("compact"));
            restartsAfterEntriesWereReplaced(root.resolve("replace"));
            refusesDamage(root.resolve("short"), wal -> Arrays.copyOf(wal, wal.length / 2));
            refusesDamage(root.resolve("flipped"), wal -> {
                wal[wal.length / 2] ^= 1;
                return wal;
            });
            dropsATornTail(root.resolve("torn"));
        } finally {
            DataDir.delete(root);
        }
    }

    private List<String> readDuringCompaction() {
        append(1, 1, 30);
        snapshot(1, 10);
        log.setAppliedId(new LogId(30, 1)); // the entries leave the manager's memory
        beforeRead = () -> snapshot(1, 20);
        log.getEntry(5);
        check(beforeRead == null, "the store was not read");
        log.shutdown();
        store.shutdown();
        return errors;
    }

    private static void compactsOneSnapshotLater(Path dir) throws IOException {
        LogStoreTest t = open(dir);
        t.append(1, 1, 40);
        List.of(10, 20, 30).forEach(index -> t.snapshot(1, index));
        check(t.store.getFirstLogIndex() == 11 && ((LogStore) t.store).firstIndex() == 21, "the log is not bounded");
        t.snapshot(2, 100);
        check(t.store.getFirstLogIndex() == 101, "an installed snapshot left old entries");
        t.close();
        open(dir).close();
    }

    private static void restartsAfterEntriesWereReplaced(Path dir) throws IOException {
        LogStoreTest t = open(dir);
        t.append(1, 1, 30);
        check(t.store.truncateSuffix(10), "not truncated");
        t.close();
        t = open(dir);
        check(t.log.getLastLogIndex() == 10 && t.store.reset(5), "not reset");
        t.close();
        open(dir).close();
    }

    private static void refusesDamage(Path dir, UnaryOperator<byte[]> damage) throws IOException {
        LogStoreTest t = open(dir);
        t.append(1, 1, 30);
        t.close();
        damageWal(dir, damage);
        try {
            open(dir).close();
        } catch (UncheckedIOException e) {
            check(e.getMessage().contains("synced up to entry 30"), e);
            return;
        }
        throw new AssertionError(dir + ": synced entries were dropped silently");
    }

    private static void dropsATornTail(Path dir) throws IOException {
        LogStoreTest t = open(dir);
        t.append(1, 1, 29);
        byte[] beforeLastSync = Files.readAllBytes(dir.resolve("synced"));
        t.append(1, 30, 30);
        t.close();
        Files.write(dir.resolve("synced"), beforeLastSync);
        damageWal(dir, wal -> Arrays.copyOf(wal, wal.length - 1));
        t = open(dir);
        check(t.log.getLastLogIndex() == 29, t.log.getLastLogIndex());
        t.close();
    }

    private static void damageWal(Path dir, UnaryOperator<byte[]> damage) throws IOException {
        try (Stream<Path> files = Files.list(dir.resolve("log"))) {
            Path wal = files.filter(file -> file.toString().endsWith(".log")).findAny().orElseThrow();
            Files.write(wal, damage.apply(Files.readAllBytes(wal)));
        }
    }

    private static LogStoreTest open(Path dir) throws IOException {
        Files.createDirectories(dir);
        return new LogStoreTest(new LogStore(dir + "/log", new RaftOptions(), new SyncedMark(dir)));
    }

    private void close() {
        log.shutdown();
        store.shutdown();
        check(errors.isEmpty(), errors);
    }

    private void append(long term, long first, long last) {
        for (long index = first; index <= last; index++) {
            LogEntry entry = new LogEntry(EntryType.ENTRY_TYPE_DATA);
            entry.setId(new LogId(index, term));
            entry.setData(ByteBuffer.allocate(64));
            CompletableFuture<Status> stored = new CompletableFuture<>();
            log.appendEntries(new ArrayList<>(List.of(entry)), new LogManager.StableClosure() {
                @Override
                public void run(Status status) {
                    stored.complete(status);
                }
            });
            check(stored.join().isOk(), stored.join());
        }
    }

    /** Returns when the store has been told. An append follows that call, and a snapshot's own index would not wait. */
    private void snapshot(long term, long index) {
        log.setSnapshot(SnapshotMeta.newBuilder().setLastIncludedTerm(term).setLastIncludedIndex(index).build());
        long next = log.getLastLogIndex() + 1;
        append(term, next, next);
    }

    private static <T> T proxy(Class<T> type, InvocationHandler handler) {
        return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, handler));
    }

    private static void check(boolean condition, Object what) {
        if (!condition) {
            throw new AssertionError(what);
        }
    }
}
