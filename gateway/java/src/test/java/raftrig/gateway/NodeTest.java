package raftrig.gateway;

import static raftrig.gateway.Tests.check;
import static raftrig.gateway.Tests.equal;
import static raftrig.gateway.Tests.fails;
import static raftrig.gateway.Tests.node;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;

final class NodeTest {
    private static final String FIRST = "--id 1 --addr 127.0.0.1 --port 1 --peers 127.0.0.1:2,127.0.0.2:2";

    private NodeTest() {}

    static void testBadFlags() {
        Map.of(
            "--nothing 1", "unknown argument --nothing",
            "--id", "--id requires a value",
            "--id 2", "does not have node 2 on 127.0.0.1",
            "--port 65536", "expected a number from 1 to 65535",
            "--addr 0.0.0.0", "not on all",
            "--peers 127.0.0.1:2,127.0.0.1:2", "is there twice",
            "--voters 3", "not one of --peers",
            "--durable synced", "require --data",
            "--election-timeout 2", "expected a time from 100ms to 60s",
            "--profile fast", "expected stock or tuned"
        ).forEach((flags, text) -> fails(UsageException.class, text, () -> node(FIRST + " " + flags)));
    }

    static void testProfilesAndSettings() throws IOException {
        equal(1 << 17, node(FIRST).snapshotEntries());
        equal(0, node(FIRST + " --profile stock").snapshotEntries());
        Node node = node(FIRST + " --snapshot-threshold=5 -profile stock --election-timeout 1s500ms");
        equal(5, node.snapshotEntries());
        equal("1.5s", node.settings().get("election-timeout"));
        // They are part of a record's identity, which all nodes share.
        equal(node(FIRST).settings(), node(FIRST + " --id 2 --addr 127.0.0.2 --memory m --cores 9").settings());
    }

    static void testDataOfAnotherNodeIsRefused() throws IOException {
        Path dir = Tests.directory().resolve("a/b");
        String disk = FIRST + " --durable written --data " + dir;
        new DataDir(node(disk)).close();
        Path log = Files.createFile(node(disk).directory().resolve("log"));
        fails(IOException.class, "belongs to null node 1 of", () -> new DataDir(node(disk + " --id 2 --addr 127.0.0.2")));
        fails(IOException.class, "this is null node 1 of 1=127.0.0.1:2:", () -> new DataDir(node(disk + " --voters 1")));
        fails(IOException.class, "would erase", () -> new DataDir(node(FIRST + " --memory " + dir)));
        new DataDir(node(disk + " --peers 127.0.0.1:2,127.0.0.2:2,127.0.0.3:2 --voters 2 --durable synced")).close(); // a further spare
        check(Files.exists(log), "the log is kept");
        Files.writeString(dir.resolve("identity.json"), "{\"node\":1}");
        fails(IOException.class, "another product", () -> new DataDir(node(disk)));
    }

    static void testMemoryStartsEmpty() throws IOException {
        Path dir = Tests.directory();
        Node node = node(FIRST + " --memory " + dir);
        new DataDir(node).close();
        Path log = Files.createFile(node.directory().resolve("log"));
        Path other = Files.createFile(dir.resolve("other"));
        new DataDir(node).close();
        check(!Files.exists(log) && Files.exists(other), "only the library's folder is emptied");

        Node elsewhere = node(FIRST + " --memory " + Tests.directory());
        Files.createDirectory(elsewhere.directory());
        fails(IOException.class, "holds other files", () -> new DataDir(elsewhere));
    }

    static void testMembershipSteps() {
        Members members = new Members(List.of(3, 1), List.of(2));
        equal(members, members.join(1).join(2).promote(3).remove(4));
        equal(new Members(List.of(1, 2), List.of(4)), members.join(4).promote(2).remove(3));
    }

    /** Otherwise every JVM would appear to have settled. */
    static void testCompilerThreadsAreFound() {
        Jit.Counters jit = new Jit().read();
        check(jit.cpuMs() > 0 && jit.runnableMs() >= jit.cpuMs() && jit.compileMs() > 0, "no time of a compiler thread: " + jit);
        equal(!Build.jvmOptions().contains("TieredStopAtLevel=1"), jit.optimizing());
    }

    static void testIdleJvmHasNotSettled() {
        Compilation seen = new Compilation();
        check(seen.second(500, 0).startsWith("JIT busy: 500 ms"), "at the start");
        equal(null, seen.second(501, 0));
        check(seen.second(502, 100).startsWith("JIT quiet: 1 ms"), "under load");
        equal(null, seen.second(503, 200));
        check(seen.second(503 + Compilation.BUSY_MS, 300).startsWith("JIT busy"), "on a new path");
    }
}
