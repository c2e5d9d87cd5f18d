package raftrig.ratis;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.server.storage.FileInfo;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.statemachine.SnapshotRetentionPolicy;
import org.apache.ratis.statemachine.StateMachineStorage;
import org.apache.ratis.statemachine.impl.SimpleStateMachineStorage;
import org.apache.ratis.statemachine.impl.SingleFileSnapshotInfo;
import raftrig.gateway.DataDir;

/**
 * The snapshots, one file each. Ratis asks for the latest with every append, and its SimpleStateMachineStorage lists the
 * directory each time until there is one.
 */
final class SnapshotFiles implements StateMachineStorage {
    /** The leader may have chosen the previous snapshot for a follower and not yet opened it. */
    private static final int KEPT = 2;

    private Path dir;
    private Path incoming;
    private volatile SingleFileSnapshotInfo latest;

    @Override
    public void init(RaftStorage storage) throws IOException {
        dir = storage.getStorageDir().getStateMachineDir().toPath();
        incoming = storage.getStorageDir().getTmpDir().toPath();
        DataDir.delete(incoming);
        undoInterruptedInstallation(dir);
        Files.createDirectories(dir);
    }

    /**
     * Ratis installs a snapshot by renaming the directory to NAME.tmpDATE, moving the new one in, and deleting the old one.
     * After a crash between the first two steps, the log continues the snapshot in the renamed directory.
     */
    static void undoInterruptedInstallation(Path dir) throws IOException {
        for (Path old : list(dir.getParent()).stream().sorted(Comparator.reverseOrder()).toList()) {
            if (!old.getFileName().toString().startsWith(dir.getFileName() + ".tmp")) {
                continue;
            }
            if (Files.exists(dir)) {
                DataDir.delete(old);
            } else {
                Files.move(old, dir, StandardCopyOption.ATOMIC_MOVE);
                DataDir.sync(dir.getParent());
            }
        }
    }

    @Override
    public SingleFileSnapshotInfo getLatestSnapshot() {
        return latest;
    }

    long latestIndex() {
        SingleFileSnapshotInfo now = latest;
        return now == null ? RaftLog.INVALID_LOG_INDEX : now.getIndex();
    }

    /** Finds the latest snapshot after a start or an installation. It is null if there is none. */
    SingleFileSnapshotInfo rescan() throws IOException {
        latest = newestFirst().stream().findFirst().map(SnapshotFiles::describe).orElse(null);
        return latest;
    }

    /** Where a snapshot is written. It is outside the snapshots' directory, which an installation replaces. */
    Path draft() {
        return dir.resolveSibling("draft");
    }

    void publishDraft(TermIndex last) throws IOException {
        Path file = dir.resolve(SimpleStateMachineStorage.getSnapshotFileName(last.getTerm(), last.getIndex()));
        Files.move(draft(), file, StandardCopyOption.ATOMIC_MOVE);
        DataDir.sync(dir);
        latest = describe(file);
        for (Path old : newestFirst().stream().skip(KEPT).toList()) {
            Files.delete(old);
        }
    }

    /**
     * Syncs the snapshot that has just been received: Ratis does not, and next deletes the previous one and the log. Also
     * deletes what broken transfers have left, which lacks the checksum file.
     */
    void syncIncoming() throws IOException {
        syncComplete(incoming);
    }

    /** Before 3.3, Ratis pauses the state machine ahead of each chunk. No transfer is complete then, and none may be deleted. */
    static void syncComplete(Path incoming) throws IOException {
        List<Path> transfers = Files.exists(incoming) ? list(incoming) : List.of();
        List<Path> incomplete = new ArrayList<>();
        for (Path transfer : transfers) {
            if (list(transfer).stream().anyMatch(file -> file.toString().endsWith(".md5"))) {
                DataDir.syncTree(transfer);
            } else {
                incomplete.add(transfer);
            }
        }
        if (incomplete.size() < transfers.size()) {
            for (Path transfer : incomplete) {
                DataDir.delete(transfer);
            }
        }
    }

    /** Syncs an installed snapshot and its renaming. Before 3.3, Ratis offers no earlier occasion. */
    void syncInstalled() throws IOException {
        DataDir.syncTree(dir);
        DataDir.sync(dir.getParent());
    }

    @Override
    public void format() {}

    @Override
    public void cleanupOldSnapshots(SnapshotRetentionPolicy policy) {} // publishDraft does

    private List<Path> newestFirst() throws IOException {
        return list(dir).stream()
            .filter(file -> SimpleStateMachineStorage.SNAPSHOT_REGEX.matcher(file.getFileName().toString()).matches())
            .sorted(Comparator.comparing(SnapshotFiles::lastEntry).reversed())
            .toList();
    }

    private static List<Path> list(Path folder) throws IOException {
        try (Stream<Path> all = Files.list(folder)) {
            return all.toList();
        }
    }

    private static TermIndex lastEntry(Path file) {
        return SimpleStateMachineStorage.getTermIndexFromSnapshotFile(file.toFile());
    }

    /** The file has its own checksum. Ratis computes an MD5 digest while it sends it. */
    private static SingleFileSnapshotInfo describe(Path file) {
        return new SingleFileSnapshotInfo(new FileInfo(file, null), lastEntry(file));
    }
}
