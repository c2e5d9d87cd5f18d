package raftrig.aeron;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.aeron.cluster.ConsensusModule;
import io.aeron.driver.Configuration;
import io.aeron.driver.MediaDriver;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.zip.ZipEntry;
import java.util.zip.ZipOutputStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class IdentityTest {
    private static NodeSettings parse(String... more) {
        List<String> args = new ArrayList<>(List.of("--id", "1", "--peers", "127.0.0.11,127.0.0.12"));
        args.addAll(List.of(more));
        return NodeSettings.parse(args);
    }

    /** Whoever adds a flag has to say whether it can change a figure. */
    @Test
    void everyFlagThatCountsIsASetting() {
        TreeSet<String> flags = new TreeSet<>(parse().inForce().keySet());
        flags.addAll(List.of("id", "peers", "addr", "base-port", "dir", "durable", "data", "log-space",
            "cores")); // it decides spin and threading, which are settings
        assertEquals(flags, new TreeSet<>(Pattern.compile("(?m)^  --([a-z-]+)").matcher(NodeSettings.flags().help())
            .results().map(flag -> flag.group(1)).toList()));
    }

    @Test
    void whatSeveralWordsMeanIsSaidInOne() {
        assertEquals(parse().inForce(), parse("--mtu", "1408", "--term-length", "16384k", "--threading", "INVOKER").inForce());
        assertEquals("dedicated", parse("--spin").inForce().get("threading"));
    }

    /** The expected values are Aeron's own, so that a release that changes one fails here. */
    @Test
    void stockIsAeronsDefaults() {
        NodeSettings stock = parse("--profile", "stock", "--cores", "64");
        ConsensusModule.Context shipped = new ConsensusModule.Context();
        ConsensusModule.Context ours = Node.timers(new ConsensusModule.Context(), stock);
        assertEquals(shipped.leaderHeartbeatTimeoutNs(), ours.leaderHeartbeatTimeoutNs());
        assertEquals(shipped.leaderHeartbeatIntervalNs(), ours.leaderHeartbeatIntervalNs());
        assertEquals(shipped.electionTimeoutNs(), ours.electionTimeoutNs());
        assertEquals(shipped.startupCanvassTimeoutNs(), ours.startupCanvassTimeoutNs());
        assertEquals(shipped.logChannel(), "aeron:udp?term-length=" + stock.inForce().get("term-length"));
        assertEquals(Configuration.threadingMode(), stock.threading());
        assertNull(Idle.of(stock.spin(), stock.idleNs(), stock.idleNs()));
        assertEquals("stock", stock.inForce().get("profile"));
        assertEquals("tuned", parse().inForce().get("profile"));
    }

    @Test
    void explicitFlagsOverrideStock() {
        Map<String, String> settings = parse("--election-timeout", "2s", "--profile", "stock", "--spin", "0",
            "--term-length", "16m").inForce();
        Map<String, String> tuned = new TreeMap<>(parse().inForce());
        tuned.put("profile", "stock");
        assertEquals(tuned, settings);
    }

    @Test
    void theDriversOwnSettingsAreInForce() {
        Map<String, String> settings = Identity.settings(parse(), new MediaDriver.Context().initialWindowLength(3 << 20));
        assertEquals("3m", settings.get("aeron.rcv.initial.window.length"));
        assertEquals("16m", settings.get("term-length"));
    }

    @Test
    void jsonTakesAnyText() {
        assertEquals("{\"a\":\"C:\\\\x \\\"y\\\" z\",\"b\":\"\"}", Identity.json(new TreeMap<>(Map.of("a", "C:\\x \"y\"\nz", "b", ""))));
    }

    @Test
    void onlyClassesCount(@TempDir Path dir) throws IOException {
        String hash = hash(dir, "a.class", "1", "b.class", "2", "pom.properties", "Monday");
        assertTrue(hash.matches("[0-9a-f]{16}"), hash);
        assertEquals(hash, hash(dir, "pom.properties", "Tuesday", "b.class", "2", "a.class", "1"));
        assertNotEquals(hash, hash(dir, "a.class", "1", "b.class", "3"));
        assertNotEquals(hash, hash(dir, "a.class", "2", "b.class", "1"));
        assertNotEquals(hash, hash(dir, "a.class", "1"));
        assertEquals("unknown", Identity.codeHash(dir));
    }

    private static String hash(Path dir, String... entries) throws IOException {
        Path jar = dir.resolve("test.jar");
        try (OutputStream file = Files.newOutputStream(jar); ZipOutputStream zip = new ZipOutputStream(file)) {
            for (int i = 0; i < entries.length; i += 2) {
                zip.putNextEntry(new ZipEntry(entries[i]));
                zip.write(entries[i + 1].getBytes(StandardCharsets.UTF_8));
            }
        }
        return Identity.codeHash(jar);
    }
}
