package raftrig.aeron;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.aeron.driver.ThreadingMode;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class CoresTest {
    @ParameterizedTest
    @CsvSource({"1,2,false,SHARED,LAPTOP", "4,1,true,SHARED,SHARED_SPIN", "4,2,true,DEDICATED,LOW_LATENCY",
        "8,1,true,DEDICATED,LOW_LATENCY"})
    void hosts(int cores, int threads, boolean spin, ThreadingMode threading, Driver.Profile profile) {
        assertEquals(spin, Cores.spin(cores, true));
        assertEquals(threading, Cores.threading(cores, threads));
        assertEquals(profile, Cores.profile(cores, threads, true));
    }

    @Test
    void smallSocketBuffersFallBackToSleeping() {
        assertFalse(Cores.spin(32, false));
        assertEquals(Driver.Profile.LAPTOP, Cores.profile(32, 2, false));
    }

    @Test
    void flagsOverrideTheCores() {
        NodeSettings auto = NodeSettings.parse(List.of("--id", "1", "--peers", "a", "--cores", "4"));
        assertEquals(SocketBuffers.large(), auto.spin());
        assertEquals(auto.spin() && Cores.threadsPerCore() == 2, auto.threading() == ThreadingMode.DEDICATED);
        NodeSettings off = NodeSettings.parse(List.of("--id", "1", "--peers", "a", "--cores", "32", "--spin", "0"));
        assertFalse(off.spin());
        assertEquals(ThreadingMode.INVOKER, off.threading());
    }
}
