package raftrig.aeron;

import io.aeron.driver.MediaDriver;
import io.aeron.driver.ThreadingMode;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.function.Supplier;
import org.agrona.concurrent.BusySpinIdleStrategy;
import org.agrona.concurrent.IdleStrategy;
import org.agrona.concurrent.NoOpIdleStrategy;

/** The media driver beside the client, in a process of its own, so that its end does not end the client. */
final class Driver {
    /** Bytes of a term, unless a channel asks for another. */
    private static final int TERM_LENGTH = 4 << 20;
    /** Bytes: ingress and egress of some sessions, and the driver's own buffers. */
    private static final long SPACE = 8 * Space.buffer(TERM_LENGTH) + (32 << 20);

    /** How the driver runs. */
    enum Profile {
        /** Aeron's defaults: three threads that back off. */
        STOCK,
        /** One thread that sleeps when it finds no work. */
        LAPTOP,
        /** One thread that spins; otherwise as LOW_LATENCY. */
        SHARED_SPIN,
        /** Three threads that spin, on cores of their own, which requires large socket buffers. */
        LOW_LATENCY
    }

    private Driver() {}

    static Flags flags() {
        return new Flags()
            .flag("dir", NodeSettings.SHM + "/client", "the driver's directory, in memory; clients name it")
            .flag("profile", "", "stock (Aeron's defaults), laptop (one thread, sleeps), shared-spin (one thread, spins)"
                + " or low-latency (three threads that spin); by default chosen from --cores")
            .flag("cores", "1", "physical cores of the driver and its client")
            .flag("pin-cpus", "none", Pins.HELP + "; low-latency uses the first three")
            .flag("mtu", "1408", "largest datagram in bytes: a multiple of 32; above 8192 on channels that set mtu=")
            .flag("idle-ns", "50000", "laptop: sleep when there is no work, in ns; 0 for Aeron's backoff")
            .flag("max-idle-ns", "", "laptop: that sleep doubles up to this; by default 300000 without --idle-ns");
    }

    /**
     * Runs the driver until it is told to stop.
     *
     * @return the exit status
     */
    static int run(List<String> args, Say say, Stop stop) throws InterruptedException {
        Flags f = flags().parse(args);
        Path dir = Path.of(f.text("dir")).toAbsolutePath().normalize();
        Profile profile = f.isSet("profile") ? f.oneOf("profile", Profile.class)
            : Cores.profile(f.number("cores", 1, 1 << 16), Cores.threadsPerCore(), SocketBuffers.large());
        int mtu = Mtu.of(f, TERM_LENGTH);
        long idleNs = f.number("idle-ns", 0, Idle.LIMIT_NS);
        Supplier<IdleStrategy> sleep = Idle.of(false, idleNs, Idle.maxNs(f, idleNs, true));
        Pins pins = new Pins(Pins.parse(f, Pins.DRIVER, profile == Profile.LOW_LATENCY));
        if (profile == Profile.SHARED_SPIN || profile == Profile.LOW_LATENCY) {
            SocketBuffers.check(SocketBuffers.allowed());
        }
        try (Home home = Home.hold(dir)) {
            stop.onSignal(home::removeAll);
            try {
                home.empty();
                Space.check(dir, SPACE, "buffers of the client's driver");
                MediaDriver.Context context = context(profile, mtu, sleep, say)
                    .aeronDirectoryName(dir.toString())
                    .warnIfDirectoryExists(false)
                    .errorHandler(say)
                    .terminationHook(() -> stop.fail("a client terminated the driver"));
                try (MediaDriver driver = MediaDriver.launch(pins.with(context))) {
                    pins.apply();
                    say.info("aeron driver ready in %s (%s, mtu %d)", driver.aeronDirectoryName(),
                        profile.name().toLowerCase(Locale.ROOT).replace('_', '-'), context.mtuLength());
                    stop.await();
                }
            } finally {
                home.removeAll();
            }
        }
        if (stop.failure() != null) {
            say.info("ended: %s", stop.failure());
            return 1;
        }
        return 0;
    }

    static MediaDriver.Context context(Profile profile, int mtu, Supplier<IdleStrategy> sleep, Say say) {
        MediaDriver.Context context = new MediaDriver.Context()
            .publicationTermBufferLength(TERM_LENGTH)
            .ipcTermBufferLength(TERM_LENGTH)
            .mtuLength(Math.min(mtu, Mtu.DRIVER_MAX));
        if (profile != Profile.STOCK) {
            SocketBuffers.widen(context.termBufferSparseFile(true), SocketBuffers.allowed(), say);
        }
        return switch (profile) {
            case STOCK -> context;
            case LAPTOP -> context
                .threadingMode(ThreadingMode.SHARED)
                .sharedIdleStrategy(sleep == null ? null : sleep.get());
            case SHARED_SPIN, LOW_LATENCY -> context
                .threadingMode(profile == Profile.SHARED_SPIN ? ThreadingMode.SHARED : ThreadingMode.DEDICATED)
                .sharedIdleStrategy(BusySpinIdleStrategy.INSTANCE)
                .conductorIdleStrategy(BusySpinIdleStrategy.INSTANCE)
                .senderIdleStrategy(NoOpIdleStrategy.INSTANCE)
                .receiverIdleStrategy(NoOpIdleStrategy.INSTANCE);
        };
    }
}
