package raftrig.aeron;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.aeron.driver.ThreadingMode;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class FlagsTest {
    private static NodeSettings parse(String... more) {
        List<String> args = new ArrayList<>(List.of(more));
        args.addAll(List.of("--peers", "127.0.0.11,127.0.0.12,127.0.0.13"));
        if (!args.contains("--id")) {
            args.addAll(List.of("--id", "2"));
        }
        return NodeSettings.parse(args);
    }

    @Test
    void standardValues() {
        NodeSettings s = parse();
        assertEquals("127.0.0.12", s.host());
        assertEquals(9102, s.port(Ports.INGRESS));
        assertEquals("/dev/shm/raftrig-aeron/node2", s.dir().toString());
        assertEquals(ThreadingMode.INVOKER, s.threading());
        assertEquals(1408, s.mtu());
        assertEquals(16 << 20, s.termLength());
        assertEquals(0, s.appointedLeader());
    }

    @Test
    void onlyTheDefaultSleepGrowsUnasked() {
        assertEquals(300_000, parse().maxIdleNs());
        assertEquals(50_000, parse("--threading", "shared").maxIdleNs());
        assertEquals(20_000, parse("--idle-ns", "20000").maxIdleNs());
        assertEquals(90_000, parse("--idle-ns", "20000", "--max-idle-ns", "90000").maxIdleNs());
    }

    @Test
    void spinTakesCores() {
        assertEquals(ThreadingMode.DEDICATED, parse("--spin", "1").threading());
        assertEquals(ThreadingMode.SHARED_NETWORK, parse("--spin", "1", "--threading", "SHARED_NETWORK").threading());
    }

    @Test
    void aSwitchMayStandAlone() {
        assertTrue(parse("--spin", "--mtu", "8192").spin());
        assertTrue(parse("--spin").spin());
        assertEquals(false, parse("--spin", "0").spin());
    }

    @Test
    void logTermsAndVotesAreKeptTogether() {
        assertEquals("/dev/shm/raftrig-aeron/node2", parse().data().toString());
        NodeSettings s = parse("--durable", "synced", "--data", "/disk/x");
        assertEquals("/disk/x", s.data().toString());
        String inside = "/dev/shm/raftrig-aeron/node2/x";
        assertThrows(UsageException.class, () -> parse("--durable", "written", "--data", inside));
    }

    @ParameterizedTest
    @CsvSource({"2s,2000,2s", "500ms,500,500ms", "1.5s,1500,1.5s", "0.5m,30000,30s", "1000ms,1000,1s"})
    void times(String given, long ms, String text) {
        NodeSettings s = parse("--election-timeout", given);
        assertEquals(ms * 1_000_000, s.electionTimeoutNs());
        assertEquals(text, s.inForce().get("election-timeout"));
    }

    @Test
    void largeMtuWithLargeTerm() {
        assertEquals(65504, parse("--mtu", "65504", "--term-length", "512k").mtu());
    }

    // Each line: the flag, its value, and the words that the message must have.
    @ParameterizedTest
    @CsvSource(delimiter = '|', value = {
        "--id | 4 | --id 4: expected a whole number from 1 to 3",
        "--id | x | --id x: expected",
        "--mtu | 1400 | multiple of 32 (1376 or 1408)",
        "--mtu | 65536 | from 64 to 65504",
        "--mtu | 32 | from 64 to",
        "--term-length | 3m | power of two",
        "--term-length | 1g | from 64k to 512m",
        "--term-length | 16q | expected bytes",
        "--term-length | 99999999999g | expected bytes",
        "--durable | disk | expected one of memory, written, synced",
        "--durable | synced | --data : a directory with",
        "--data | /disk | none with memory",
        "--election-timeout | 2 | such as 2s or 500ms",
        "--election-timeout | 99ms | from 100ms to 60s",
        "--threading | one | expected one of",
        "--pin-cpus | 1,2 | six CPUs",
        "--pin-cpus | 1,2,3,4,5,6 | requires --spin 1",
        "--threading | many | expected one of",
        "--spin | 2 | from 0 to 1",
        "--appointed-leader | 4 | from 0 to 3",
        "--idle-ns | -5 | from 0",
        "--addr | 127.0.0.99 | --peers has 127.0.0.12 for node 2",
        "--base-port | 65500 | from 1 to",
        "--nothing | 1 | no such flag",
        "--peers | a | given twice",
    })
    void refuses(String flag, String value, String words) {
        String message = assertThrows(UsageException.class, () -> parse(flag, value)).getMessage();
        assertTrue(message.contains(words), message);
        assertEquals(1, message.lines().count());
    }

    @Test
    void mtuIsBoundedByTheTerm() {
        String message = assertThrows(UsageException.class,
            () -> parse("--mtu", "16384", "--term-length", "64k")).getMessage();
        assertTrue(message.contains("from 64 to 8192"), message);
    }

    @ParameterizedTest
    @CsvSource({"'a,,b'", "'a,b,a'", "''", "'a|b'"})
    void refusesPeers(String peers) {
        assertThrows(UsageException.class, () -> NodeSettings.parse(List.of("--id", "1", "--peers", peers)));
    }

    @Test
    void namesWhatIsMissing() {
        String message = assertThrows(UsageException.class, () -> NodeSettings.parse(List.of("--id", "1")))
            .getMessage();
        assertTrue(message.startsWith("--peers is not set"), message);
        assertThrows(UsageException.class, () -> parse("--mtu"));
    }

    @ParameterizedTest
    @CsvSource({"0,0", "1000,1000", "65536,64k", "16777216,16m", "1073741824,1g"})
    void size(long bytes, String text) {
        assertEquals(text, Flags.size(bytes));
    }
}
