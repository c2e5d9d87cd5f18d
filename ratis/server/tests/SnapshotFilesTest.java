package raftrig.ratis;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import raftrig.gateway.DataDir;

/** Recovery from a crash at each step of a snapshot's installation. */
final class SnapshotFilesTest {
    private SnapshotFilesTest() {}

    public static void main(String[] args) throws IOException {
        recovers(List.of("sm/snapshot.1_10"), "sm/snapshot.1_10");
        recovers(List.of("sm.tmp20260102/snapshot.1_10"), "sm/snapshot.1_10");
        recovers(List.of("sm.tmp20260102/snapshot.1_10", "sm/snapshot.1_20"), "sm/snapshot.1_20");
        recovers(List.of("sm.tmp20260101/snapshot.1_10", "sm.tmp20260102/snapshot.1_20"), "sm/snapshot.1_20");
        keepsATransferUntilAnotherIsComplete();
    }

    private static void keepsATransferUntilAnotherIsComplete() throws IOException {
        Path root = Files.createTempDirectory("raftrig-ratis-");
        try {
            SnapshotFiles.syncComplete(root.resolve("absent"));
            Path chunk = Files.createFile(Files.createDirectory(root.resolve("a")).resolve("snapshot.1_10"));
            SnapshotFiles.syncComplete(root);
            if (!Files.exists(chunk)) {
                throw new AssertionError("a transfer in progress was deleted");
            }
            Path checksum = Files.createFile(Files.createDirectory(root.resolve("b")).resolve("snapshot.1_20.md5"));
            SnapshotFiles.syncComplete(root);
            if (Files.exists(chunk) || !Files.exists(checksum)) {
                throw new AssertionError("only the complete transfer must remain");
            }
        } finally {
            DataDir.delete(root);
        }
    }

    /** Checks that of the files that a crash has left, only one remains. The log must be untouched. */
    private static void recovers(List<String> left, String want) throws IOException {
        Path root = Files.createTempDirectory("raftrig-ratis-");
        try {
            for (String name : Stream.concat(left.stream(), Stream.of("current/log_11")).toList()) {
                Files.createDirectories(root.resolve(name).getParent());
                Files.createFile(root.resolve(name));
            }
            SnapshotFiles.undoInterruptedInstallation(root.resolve("sm"));
            try (Stream<Path> all = Files.walk(root)) {
                List<String> found = all.filter(Files::isRegularFile).map(file -> root.relativize(file).toString()).sorted().toList();
                if (!found.equals(List.of("current/log_11", want))) {
                    throw new AssertionError(left + " became " + found + ", want " + want);
                }
            }
        } finally {
            DataDir.delete(root);
        }
    }
}
