package raftrig.aeron;

import io.aeron.Aeron;
import io.aeron.RethrowingErrorHandler;
import io.aeron.archive.Archive;
import io.aeron.archive.ArchiveThreadingMode;
import io.aeron.cluster.ConsensusModule;
import io.aeron.cluster.service.Cluster;
import io.aeron.cluster.service.ClusteredServiceContainer;
import io.aeron.driver.MediaDriver;
import io.aeron.driver.status.SystemCounterDescriptor;
import java.util.Properties;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import org.agrona.CloseHelper;
import org.agrona.ErrorHandler;
import org.agrona.concurrent.Agent;
import org.agrona.concurrent.AgentInvoker;
import org.agrona.concurrent.AgentRunner;
import org.agrona.concurrent.IdleStrategy;
import org.agrona.concurrent.NoOpLock;
import org.agrona.concurrent.SleepingIdleStrategy;
import org.agrona.concurrent.status.AtomicCounter;

/**
 * A node in Aeron's INVOKER mode, for shared cores: the consensus module's thread also runs the media driver, and an
 * archive that is in that mode too. It does so from its idle strategy, which the module calls after each duty cycle and
 * whenever it waits for one of them.
 *
 * <p>The service keeps its thread, because it blocks on a client that reads no replies. An archive on a disk does too,
 * so that its syncs overlap replication. Both sleep until they are woken.
 */
final class Composed implements AutoCloseable {
    /**
     * The driver reads one datagram per socket per cycle. Several cycles in a row let the requests that wait in the
     * socket share one write, one round of positions and the log's datagrams.
     */
    private static final int DRIVER_CYCLES = 16;
    /** Messages per duty cycle: what those datagrams hold, at 8 KiB. Aeron's 50 would split the batch again. */
    private static final int FRAGMENTS = 1024;
    /** The sleep of a thread that is woken for each request, and that only polls for rare events. */
    private static final long BACKGROUND_NS = 1_000_000;

    private final Sleeper consensusThread = new Sleeper();
    private final Sleeper archiveThread = new Sleeper();
    private final Sleeper serviceThread = new Sleeper();
    private final ErrorHandler errors;
    private final MediaDriver driver;
    private final AgentInvoker driverInvoker;
    private Archive archive;
    private ConsensusModule consensus;
    private ClusteredServiceContainer container;

    /** Sets Aeron's properties for this mode, unless the user has. It must precede the creation of any context. */
    static void setDefaults() {
        Properties properties = System.getProperties();
        // One epoll call replaces a read of each empty socket.
        properties.putIfAbsent("org.agrona.transport.iteration.threshold", "0");
        properties.putIfAbsent("aeron.cluster.ingress.fragment.limit", String.valueOf(FRAGMENTS));
        properties.putIfAbsent("aeron.cluster.log.fragment.limit", String.valueOf(FRAGMENTS));
    }

    /** Launches all parts. */
    Composed(MediaDriver.Context driverContext, Archive.Context archiveContext, ConsensusModule.Context module,
        ClusteredServiceContainer.Context service, IdleStrategy idle) {
        errors = driverContext.errorHandler();
        driver = MediaDriver.launch(driverContext);
        driverInvoker = driver.sharedAgentInvoker();
        try {
            archive = launch(archiveContext.errorCounter(errorCounter()));
            IdleStrategy cycle = new Cycle(module, idle);
            module.archiveContext().idleStrategy(cycle);
            consensus = ConsensusModule.launch(module
                .aeron(client(errors))
                .ownsAeronClient(true)
                .errorCounter(errorCounter())
                .threadFactory(consensusThread)
                .idleStrategySupplier(() -> cycle));
            container = ClusteredServiceContainer.launch(
                service.threadFactory(serviceThread).idleStrategySupplier(UntilWoken::new));
        } catch (RuntimeException e) {
            close();
            throw e;
        }
    }

    private Archive launch(Archive.Context context) {
        if (context.threadingMode() == ArchiveThreadingMode.INVOKER) {
            // With mediaDriverAgentInvoker instead, the archive would poll all sockets three times per cycle.
            return Archive.launch(context.aeron(client(RethrowingErrorHandler.INSTANCE)).ownsAeronClient(true));
        }
        return withStandIn(
            () -> Archive.launch(context.threadFactory(archiveThread).idleStrategySupplier(UntilWoken::new)));
    }

    /** A client for an agent on the driver's thread, which must run the driver while it waits for it. */
    private Aeron client(ErrorHandler handler) {
        return Aeron.connect(new Aeron.Context()
            .aeronDirectoryName(driver.aeronDirectoryName())
            .driverAgentInvoker(driverInvoker)
            .useConductorAgentInvoker(true)
            .clientLock(NoOpLock.INSTANCE)
            .errorHandler(handler)
            .subscriberErrorHandler(RethrowingErrorHandler.INSTANCE));
    }

    private AtomicCounter errorCounter() {
        return new AtomicCounter(driver.context().countersValuesBuffer(), SystemCounterDescriptor.ERRORS.id());
    }

    /** Runs the driver on a thread of its own during a step before or after the consensus module's life. */
    private <T> T withStandIn(Supplier<T> step) {
        Agent agent = new Agent() {
            @Override
            public int doWork() {
                return driverInvoker.invoke();
            }

            @Override
            public String roleName() {
                return "driver";
            }
        };
        try (AgentRunner runner = new AgentRunner(new SleepingIdleStrategy(BACKGROUND_NS), errors, null, agent)) {
            AgentRunner.startOnThread(runner);
            return step.get();
        }
    }

    @Override
    public void close() {
        CloseHelper.quietClose(consensus);
        withStandIn(() -> {
            CloseHelper.quietCloseAll(container, archiveThread.thread == null ? null : archive);
            return null;
        });
        CloseHelper.quietCloseAll(archive, driver);
    }

    /** An agent's thread, which others can wake. */
    private static final class Sleeper implements ThreadFactory {
        private volatile Thread thread;

        @Override
        public Thread newThread(Runnable agent) {
            thread = new Thread(agent);
            return thread;
        }

        void wake() {
            LockSupport.unpark(thread);
        }
    }

    /** What the consensus module's thread does between two duty cycles. */
    private final class Cycle implements IdleStrategy {
        private final ConsensusModule.Context module;
        private final IdleStrategy idle;
        private final AgentInvoker archiveInvoker = archive.invoker();
        private long committed;

        Cycle(ConsensusModule.Context module, IdleStrategy idle) {
            this.module = module;
            this.idle = idle;
        }

        @Override
        public void idle(int moduleWork) {
            // No reply waits for a follower's service.
            long position = module.commitPositionCounter().get();
            if (position != committed && module.clusterNodeRoleCounter().get() == Cluster.Role.LEADER.code()) {
                serviceThread.wake();
            }
            committed = position;
            int work = moduleWork;
            for (int i = 0; i < DRIVER_CYCLES && driverInvoker.invoke() > 0; i++) {
                work++;
            }
            if (archiveInvoker != null) {
                work += archiveInvoker.invoke();
            } else if (work > 0) {
                archiveThread.wake();
            }
            idle.idle(work);
        }

        @Override
        public void idle() {
            idle(0);
        }

        @Override
        public void reset() {
            idle.reset();
        }
    }

    /** The idle strategy of the other threads. The consensus module's thread passes on what they have done. */
    private final class UntilWoken implements IdleStrategy {
        @Override
        public void idle(int work) {
            if (work > 0) {
                consensusThread.wake();
            } else {
                idle();
            }
        }

        @Override
        public void idle() {
            LockSupport.parkNanos(BACKGROUND_NS);
        }

        @Override
        public void reset() {
            // It has no state.
        }
    }
}
