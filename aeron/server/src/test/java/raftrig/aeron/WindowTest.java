package raftrig.aeron;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.aeron.archive.Archive;
import io.aeron.archive.ArchiveThreadingMode;
import io.aeron.driver.Configuration;
import io.aeron.driver.MediaDriver;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.util.List;
import org.agrona.concurrent.BusySpinIdleStrategy;
import org.agrona.concurrent.SleepingIdleStrategy;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The settings that reach Aeron's contexts. */
class WindowTest {
    private final ByteArrayOutputStream said = new ByteArrayOutputStream();
    private final Say say = new Say(new PrintStream(said, true), System::nanoTime, why -> {});

    private static NodeSettings node(String flags) {
        return NodeSettings.parse(List.of(("--id 1 --peers a " + flags).split(" ")));
    }

    /** Otherwise a sync would hold up replication. */
    @ParameterizedTest
    @ValueSource(strings = {"written", "synced"})
    void anArchiveOnADiskHasItsOwnThread(String durable) {
        assertEquals(ArchiveThreadingMode.INVOKER, Node.archive(node("--durable memory"), say, "dir", null).threadingMode());
        assertEquals(ArchiveThreadingMode.SHARED,
            Node.archive(node("--data /disk --durable " + durable), say, "dir", null).threadingMode());
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 4, 32})
    void theWindowDoesNotDependOnTheCores(int cores) {
        MediaDriver.Context tuned = Node.driver(node("--cores " + cores), say, new Stop(), "dir", null);
        assertEquals(SocketBuffers.allowed(), tuned.initialWindowLength());
        assertTrue(tuned.termBufferSparseFile());
        MediaDriver.Context stock = Node.driver(node("--profile stock --cores " + cores), say, new Stop(), "dir", null);
        assertEquals(Configuration.INITIAL_WINDOW_LENGTH_DEFAULT, stock.initialWindowLength());
    }

    @Test
    void theClientsDriverHasTheSameWindow() {
        for (Driver.Profile profile : Driver.Profile.values()) {
            assertEquals(profile == Driver.Profile.STOCK ? Configuration.INITIAL_WINDOW_LENGTH_DEFAULT : SocketBuffers.allowed(),
                Driver.context(profile, 1408, null, say).initialWindowLength());
        }
    }

    @Test
    void smallBuffersNarrowTheWindowWithAWarning() {
        MediaDriver.Context driver = new MediaDriver.Context();
        SocketBuffers.widen(driver, 212992, say);
        assertEquals(212992, driver.initialWindowLength());
        assertTrue(said.toString().contains("sysctl -w net.core.rmem_max=2097152"), said.toString());
    }

    @Test
    void aPropertyTakesPrecedence() {
        System.setProperty(Configuration.SOCKET_RCVBUF_LENGTH_PROP_NAME, "256k");
        try {
            MediaDriver.Context driver = new MediaDriver.Context();
            SocketBuffers.widen(driver, SocketBuffers.LOW_LATENCY, say);
            assertEquals(256 << 10, driver.socketRcvbufLength());
            assertEquals(256 << 10, driver.initialWindowLength());
        } finally {
            System.clearProperty(Configuration.SOCKET_RCVBUF_LENGTH_PROP_NAME);
        }
    }

    @Test
    void onlyTheRecorderOfADedicatedArchiveSpins() {
        Archive.Context dedicated = Node.archive(node("--spin 1"), say, "dir", Idle.of(true, 1, 1));
        assertInstanceOf(BusySpinIdleStrategy.class, dedicated.recorderIdleStrategy());
        assertInstanceOf(SleepingIdleStrategy.class, dedicated.replayerIdleStrategy());
        assertInstanceOf(BusySpinIdleStrategy.class,
            Node.archive(node("--spin 1 --threading shared"), say, "dir", Idle.of(true, 1, 1)).idleStrategy());
    }
}
