package raftrig.ratis;

import java.io.BufferedReader;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.StateMachineLogEntryProto;
import org.apache.ratis.server.raftlog.segmented.SegmentedRaftLogOutputStream;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import raftrig.gateway.DataDir;

/** A server of one node refuses a log that lacks committed entries, and starts with a torn tail. */
final class DamagedLogTest {
    private DamagedLogTest() {}

    public static void main(String[] args) throws Exception {
        Path root = Files.createTempDirectory("raftrig-ratis-");
        try {
            findsTheLastIntactEntry(Files.createDirectory(root.resolve("segments")));
            refusesOnlyTheLossOfCommittedEntries(root.resolve("node"));
        } finally {
            DataDir.delete(root);
        }
    }

    private static void findsTheLastIntactEntry(Path dir) throws IOException {
        Path closed = segment(dir.resolve("log_10-19"), 10, 19);
        Path open = segment(dir.resolve("log_inprogress_20"), 20, 29);
        check(Segments.lastIntact(dir, 9) == 29 && Segments.lastIntact(dir, 40) == 40, "an intact log");
        check(Segments.lastIntact(dir, -1) == -1, "a lost snapshot");
        byte[] whole = Files.readAllBytes(open);
        for (int at = 0; at < whole.length; at++) {
            byte[] flipped = whole.clone();
            flipped[at] ^= (byte) (1 << at % 8);
            long want = 19 + Math.max(0, at - 8) / ((whole.length - 8) / 10);
            for (byte[] damaged : new byte[][] {flipped, Arrays.copyOf(whole, at)}) {
                Files.write(open, damaged);
                check(Segments.lastIntact(dir, 9) == want, "damage at byte " + at);
            }
        }
        Files.write(open, whole);
        Files.write(closed, new byte[100]);
        check(Segments.lastIntact(dir, 9) == 9 && Segments.lastIntact(dir, 19) == 29, "a damaged closed segment");
    }

    private static Path segment(Path file, int first, int last) throws IOException {
        try (var out = new SegmentedRaftLogOutputStream(file.toFile(), false, 1 << 20, 4096, ByteBuffer.allocateDirect(4096))) {
            for (int index = first; index <= last; index++) {
                out.write(LogEntryProto.newBuilder().setTerm(1).setIndex(index)
                    .setStateMachineLogEntry(StateMachineLogEntryProto.newBuilder().setLogData(ByteString.copyFrom(new byte[130]))).build());
            }
        }
        return file;
    }

    private static void refusesOnlyTheLossOfCommittedEntries(Path data) throws Exception {
        String flags;
        try (var client = new ServerSocket(0, 1, InetAddress.getLoopbackAddress()); var raft = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            flags = "--id 1 --addr 127.0.0.1 --durable synced --port " + client.getLocalPort() + " --peers 127.0.0.1:" + raft.getLocalPort();
        }
        // Each start commits one entry in a new segment, beginning with entry 0.
        check(serve(flags, data, 0) == null && serve(flags, data, 1) == null, "an intact log was refused");
        Path open = inGroup(data, "current/log_inprogress_1");
        byte[] whole = Files.readAllBytes(open);
        byte[] flipped = whole.clone();
        flipped[20] ^= 1;
        Files.write(open, flipped);
        String refusal = serve(flags, data, 0);
        check(refusal != null && refusal.contains("the log is damaged"), "committed entries were dropped: " + refusal);
        check(Arrays.equals(Files.readAllBytes(open), flipped), "the refused log was changed");

        byte[] torn = Arrays.copyOf(whole, Math.max(whole.length, 8192));
        Arrays.fill(torn, 4096, 8192, (byte) 7); // a later page of a write that was never synced
        Files.write(open, torn);
        refusal = serve(flags, data, 2);
        check(refusal == null, "a torn tail was refused: " + refusal);
    }

    /** Kills the server once it has marked an entry as committed. Returns its output if it does not start. */
    private static String serve(String flags, Path data, long committed) throws Exception {
        ProcessBuilder builder = new ProcessBuilder(ProcessHandle.current().info().command().orElseThrow(), "-XX:TieredStopAtLevel=1",
            "-XX:-UsePerfData", "-cp", System.getProperty("java.class.path"), Main.class.getName(), "--data", data.toString());
        builder.command().addAll(Arrays.asList(flags.split(" ")));
        Process server = builder.redirectErrorStream(true).start();
        try (BufferedReader output = server.inputReader()) {
            StringBuilder said = new StringBuilder();
            for (String line; !said.toString().contains("ready on port"); said.append(line).append('\n')) {
                if ((line = output.readLine()) == null) {
                    return said.toString();
                }
            }
            Path mark = data.resolve("raft/synced");
            Path log = inGroup(data, "current");
            for (int tries = 0; ByteBuffer.wrap(Files.readAllBytes(mark)).getLong() < committed || Segments.lastIntact(log, -1) < committed; tries++) {
                check(tries < 1200, "entry " + committed + " was not committed");
                Thread.sleep(100);
            }
            return null;
        } finally {
            server.destroyForcibly().waitFor();
        }
    }

    private static Path inGroup(Path data, String name) throws IOException {
        try (var groups = Files.list(data.resolve("raft"))) {
            return groups.filter(Files::isDirectory).findAny().orElseThrow().resolve(name);
        }
    }

    private static void check(boolean condition, String what) {
        if (!condition) {
            throw new AssertionError(what);
        }
    }
}
