package raftrig.aeron;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Test;

class PinsTest {
    private static final List<List<Integer>> C6I = List.of(List.of(0, 4), List.of(1, 5), List.of(2, 6), List.of(3, 7));

    @Test
    void senderAndReceiverAreTheLastToShareACore() {
        assertEquals(List.of(3, 2, 1, 0, 4, 5), Pins.place(C6I, Pins.NODE));
        assertEquals(List.of(1, 0, 4), Pins.place(C6I.subList(0, 2), Pins.DRIVER));
        assertEquals(List.of(), Pins.place(C6I.subList(0, 3), Pins.NODE));
    }

    private static String allowed() throws IOException {
        return Files.readString(Path.of("/proc/thread-self/status")).replaceAll("(?s).*Cpus_allowed_list:\\s*(\\S+).*", "$1");
    }

    @Test
    void onlyTheAgentIsPinned() throws Exception {
        String before = allowed();
        String cpu = before.split("[-,]")[0];
        Pins pins = new Pins(List.of(Integer.valueOf(cpu)));
        CountDownLatch pinned = new CountDownLatch(1);
        FutureTask<String> agent = new FutureTask<>(() -> {
            pinned.await();
            return allowed();
        });
        pins.factory(Pins.Role.SENDER).newThread(agent).start();
        pins.apply();
        pinned.countDown();
        assertEquals(cpu, agent.get());
        assertEquals(before, allowed());
    }
}
