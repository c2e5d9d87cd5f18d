package raftrig.gateway;

import java.util.Locale;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.stream.LongStream;
import raftrig.gateway.Decoder.Malformed;
import raftrig.gateway.Replica.Leadership;

/** Answers the frames other than proposals. They may block, so each runs on a thread of a bounded pool. */
final class Calls {
    private static final int ERROR = 0;
    private static final int STATUS = 2;
    private static final int TRANSFER = 3;
    private static final int VALUES = 4;
    private static final int WRITES = 5;
    private static final int CHANGE_MEMBERS = 6;
    private static final int CAMPAIGN = 7;
    private static final int JOIN = 1;
    private static final int PROMOTE = 2;
    private static final int REMOVE = 3;
    /** Bounds a transfer or a membership change, in election timeouts. The caller may then retry. */
    private static final int TIMEOUTS = 3;
    private static final int MAX_KEYS = 1 << 16;

    private final Node node;
    private final Replica replica;
    private final String version;
    private final String log;
    private final Map<String, String> build;
    private final Executor pool = new ThreadPoolExecutor(1, 64, 1, TimeUnit.MINUTES, new SynchronousQueue<>(), r -> Server.daemon("call", r));
    private final Jit jit = new Jit();
    private final AtomicInteger transfers = new AtomicInteger();
    private final Semaphore changing = new Semaphore(1);

    Calls(Node node, Replica replica, String version, String log, Map<String, String> build) {
        this.node = node;
        this.replica = replica;
        this.version = version;
        this.log = log;
        this.build = build;
    }

    /** Who leads, as clients are told. During a transfer they wait for the next leader. */
    Leadership leadership() {
        Leadership now = replica.leadership();
        return transfers.get() > 0 && now.leader() == node.id() ? new Leadership(0, now.term()) : now;
    }

    void start(int kind, byte[] request, Consumer<Encoder> reply, Runnable malformed) {
        try {
            pool.execute(() -> {
                try {
                    reply.accept(answer(kind, request));
                } catch (Malformed e) {
                    malformed.run();
                } catch (ExecutionException | InterruptedException | RuntimeException e) {
                    reply.accept(error(e));
                }
            });
        } catch (RejectedExecutionException e) {
            reply.accept(error(new IllegalStateException("too many calls at once")));
        }
    }

    private static Encoder error(Exception e) {
        boolean unsupported = e instanceof UnsupportedOperationException || e.getCause() instanceof UnsupportedOperationException;
        return new Encoder().begin(ERROR).text(1, Server.describe(e)).number(2, unsupported ? 1 : 0);
    }

    private Encoder answer(int kind, byte[] request) throws Malformed, ExecutionException, InterruptedException {
        if (kind < STATUS || kind > CAMPAIGN) {
            throw new UnsupportedOperationException("unknown kind of frame " + kind);
        }
        Encoder out = new Encoder().begin(kind);
        long[] fields = numbers(request);
        switch (kind) {
            case STATUS -> status(out);
            case TRANSFER -> transfer(peer(fields[1]));
            case VALUES -> values(keys(request), out);
            case WRITES -> node.store().writes(fields[1], fields[2], out);
            case CAMPAIGN -> campaign();
            default -> change(fields[1], peer(fields[2]));
        }
        return out;
    }

    /** Decodes the numeric fields 1 and 2. */
    private static long[] numbers(byte[] request) throws Malformed {
        long[] fields = new long[3];
        for (Decoder d = new Decoder().of(request, 0, request.length); d.more();) {
            int tag = d.tag();
            if (tag == (1 << 3 | Decoder.VARINT) || tag == (2 << 3 | Decoder.VARINT)) {
                fields[tag >> 3] = d.varint();
            } else {
                d.skip(tag);
            }
        }
        return fields;
    }

    private static long[] keys(byte[] request) throws Malformed {
        LongStream.Builder keys = LongStream.builder();
        int count = 0;
        for (Decoder d = new Decoder().of(request, 0, request.length); d.more() && count < MAX_KEYS;) {
            int tag = d.tag();
            if (tag == (1 << 3 | Decoder.VARINT)) {
                keys.add(d.varint());
                count++;
            } else if (tag == (1 << 3 | Decoder.BYTES)) {
                for (d.end = d.length() + d.at; d.more() && count < MAX_KEYS; count++) {
                    keys.add(d.varint());
                }
                d.end = request.length;
            } else {
                d.skip(tag);
            }
        }
        return keys.build().toArray();
    }

    private void values(long[] keys, Encoder out) {
        byte[][] commands = new byte[keys.length][];
        out.number(2, node.store().commands(keys, commands));
        for (int i = 0; i < keys.length && out.size() + Store.MAX_COMMAND <= Encoder.MAX_MESSAGE; i++) {
            out.value(1, commands[i]);
        }
    }

    private void status(Encoder out) {
        Leadership now = leadership();
        Store.Status state = node.store().status();
        Replica.Log extent = replica.log();
        Members members = replica.members();
        out.number(1, node.id()).number(3, now.leader()).number(4, now.term())
            .number(5, state.applied()).number(6, state.count()).text(7, state.digest())
            .text(8, version).text(9, log).text(12, node.durable().name().toLowerCase(Locale.ROOT))
            .number(13, extent.snapshot()).number(14, extent.first()).number(17, extent.snapshotsInstalled());
        node.settings().forEach((name, value) -> out.message(10, new Encoder().text(1, name).text(2, value)));
        build.forEach((name, value) -> out.message(11, new Encoder().text(1, name).text(2, value)));
        members.voters().forEach(id -> out.number(15, id));
        members.learners().forEach(id -> out.number(16, id));
        replica.reads().forEach(level -> out.number(18, level.number()));
        if (node.store().cost != null) {
            node.store().cost.report(out);
        }
        Jit.Counters compiler = jit.read();
        out.message(19, new Encoder().number(1, compiler.optimizing() ? 1 : 0).number(2, compiler.compileMs()).number(3, compiler.runnableMs())
            .number(4, node.store().cost != null ? 1 : 0));
    }

    private int peer(long id) {
        if (id != (int) id || !node.peers().containsKey((int) id)) {
            throw new IllegalArgumentException("there is no node " + Long.toUnsignedString(id) + " in --peers");
        }
        return (int) id;
    }

    private void mustLead() {
        int leader = replica.leadership().leader();
        if (leader != node.id()) {
            throw new IllegalStateException(leader == 0 ? "no leader is known" : "node " + node.id() + " does not lead: ask node " + leader);
        }
    }

    private long deadlineNs() {
        return System.nanoTime() + Math.max(TIMEOUTS * node.electionTimeout().toNanos(), TimeUnit.SECONDS.toNanos(1));
    }

    private static void await(CompletionStage<?> stage, long deadlineNs, String late) throws ExecutionException, InterruptedException {
        try {
            stage.toCompletableFuture().get(deadlineNs - System.nanoTime(), TimeUnit.NANOSECONDS);
        } catch (TimeoutException e) {
            throw new IllegalStateException(late);
        }
    }

    private void campaign() {
        if (node.isSpare() || !replica.campaign()) {
            throw new IllegalStateException("this node is not a founder of a new cluster");
        }
    }

    private void transfer(int to) throws ExecutionException, InterruptedException {
        mustLead();
        if (to == node.id()) {
            return;
        }
        if (!replica.members().voters().contains(to)) {
            throw new IllegalArgumentException("node " + to + " is not a voter");
        }
        String late = "node " + to + " did not become leader";
        long deadlineNs = deadlineNs();
        transfers.incrementAndGet();
        node.leadershipChanged();
        try {
            await(replica.transferLeader(to), deadlineNs, late);
            while (replica.leadership().leader() != to) {
                if (System.nanoTime() - deadlineNs > 0) {
                    throw new IllegalStateException(late);
                }
                Thread.sleep(1);
            }
        } finally {
            transfers.decrementAndGet();
            node.leadershipChanged();
        }
    }

    private void change(long step, int id) throws ExecutionException, InterruptedException {
        if (step < JOIN || step > REMOVE) {
            throw new IllegalArgumentException("membership change " + step + ": expected join, promote or remove");
        }
        long deadlineNs = deadlineNs();
        if (!changing.tryAcquire(deadlineNs - System.nanoTime(), TimeUnit.NANOSECONDS)) {
            throw new IllegalStateException("another membership change is in progress");
        }
        try {
            mustLead();
            Members now = replica.members();
            Members wanted = step == JOIN ? now.join(id) : step == PROMOTE ? now.promote(id) : now.remove(id);
            if (wanted.voters().isEmpty()) {
                throw new IllegalArgumentException("node " + id + " is the last voter");
            }
            await(replica.changeMembers(wanted), deadlineNs, "the change was not committed in time");
        } finally {
            changing.release();
        }
    }
}
