package raftrig.gateway;

import java.io.Closeable;
import java.io.IOException;
import java.net.StandardSocketOptions;
import java.nio.ByteBuffer;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import raftrig.gateway.Replica.Leadership;

/**
 * The front end's thread. Each round reads the ready sockets, submits their proposals, and writes once to each
 * connection that has answers. Where the library or the memory has no room, it stops reading.
 */
final class FrontEnd {
    private static final int MAX_CONNECTIONS = 16384;
    private static final int MAX_READS = 1 << 17;
    /** Bounds the buffers of large requests. Responses that clients do not read may take as much again. */
    private static final long MAX_HELD = 64 << 20;
    private static final long TICK_MS = 100;
    private static final long STALLED_TICKS = 5000 / TICK_MS;

    private final Node node;
    private final Replica replica;
    private final Replica.Capacity capacity;
    private final Calls calls;
    private final Selector selector = Selector.open();
    private final SelectionKey listening;
    /** By the level's number; null where it is not supported. */
    private final Reads[] reads = new Reads[Read.values().length + 1];
    private final ByteBuffer socketBuffer = ByteBuffer.allocateDirect(256 << 10);
    private final Encoder scratch = new Encoder();
    private final Consumer<SelectionKey> onReady = this::ready;
    private final Set<Connection> connections = new HashSet<>();
    private final ArrayDeque<Connection> waiting = new ArrayDeque<>();

    // What other threads hand over. They wake the selector only if it sleeps.
    private final ConcurrentLinkedQueue<Runnable> tasks = new ConcurrentLinkedQueue<>();
    private final Object touchedLock = new Object();
    private ArrayList<Connection> touched = new ArrayList<>();
    private ArrayList<Connection> sending = new ArrayList<>();
    private final AtomicBoolean asleep = new AtomicBoolean();

    private Leadership announced;
    private int writes;
    private long writeBytes;
    private boolean unflushed;
    private long held;
    private long tick;
    private volatile boolean stopping;

    FrontEnd(Node node, Replica replica, ServerSocketChannel listener, Calls calls) throws IOException {
        this.node = node;
        this.replica = replica;
        this.calls = calls;
        capacity = replica.capacity();
        for (Read level : replica.reads()) {
            reads[level.number()] = new Reads(level, replica, node.store(), this::post);
        }
        listening = listener.configureBlocking(false).register(selector, SelectionKey.OP_ACCEPT);
        announced = leadership();
        node.onLeadership(() -> post(this::announce));
    }

    /** Serves until {@link #stop}, and then until the outstanding proposals are answered. */
    void run() throws IOException {
        long nextTickNs = System.nanoTime();
        boolean pacing = false;
        while (!stopping || !connections.stream().allMatch(Connection::isIdle)) {
            asleep.set(true);
            if (hasWork()) {
                asleep.set(false);
                selector.selectNow(onReady);
            } else {
                selector.select(onReady, pacing ? 1 : TICK_MS);
                asleep.set(false);
            }
            for (Runnable task; (task = tasks.poll()) != null;) {
                task.run();
            }
            long nowNs = System.nanoTime();
            if (nowNs - nextTickNs >= 0) {
                nextTickNs = nowNs + TICK_MS * 1_000_000;
                everyTick();
            }
            flush();
            sendAll();
            for (int i = waiting.size(); i > 0; i--) {
                waiting.remove().resume();
            }
            flush();
            pacing = false;
            for (Reads level : reads) {
                pacing |= level != null && level.dispatch(nowNs);
            }
        }
        List.copyOf(connections).forEach(Connection::close);
        listening.channel().close();
        selector.close();
    }

    void stop() {
        stopping = true;
        post(this::announce);
    }

    private boolean hasWork() {
        synchronized (touchedLock) {
            return !touched.isEmpty() || !tasks.isEmpty();
        }
    }

    private void wake() {
        if (asleep.get() && asleep.compareAndSet(true, false)) {
            selector.wakeup();
        }
    }

    private void post(Runnable task) {
        tasks.add(task);
        wake();
    }

    void touched(Connection connection) {
        synchronized (touchedLock) {
            touched.add(connection);
        }
        wake();
    }

    private void ready(SelectionKey key) {
        asleep.lazySet(false);
        if (key == listening) {
            accept();
        } else if (key.isValid()) {
            ((Connection) key.attachment()).ready();
        }
    }

    private void accept() {
        SocketChannel channel = null;
        try {
            channel = ((ServerSocketChannel) listening.channel()).accept();
            if (channel == null) {
                return;
            }
            if (connections.size() >= MAX_CONNECTIONS && !evict()) {
                channel.close();
                return;
            }
            SelectionKey key = channel.setOption(StandardSocketOptions.TCP_NODELAY, true).configureBlocking(false).register(selector, SelectionKey.OP_READ);
            Connection connection = new Connection(this, key);
            key.attach(connection);
            connections.add(connection);
        } catch (IOException e) {
            if (channel != null) {
                closeQuietly(channel);
            } else if (!evict()) { // no file descriptor is left
                listening.interestOps(0);
            }
        }
    }

    /** Closes the idle connection that has been silent for the longest. */
    private boolean evict() {
        Connection oldest = connections.stream().filter(Connection::isIdle).min(Comparator.comparingLong(c -> c.active)).orElse(null);
        if (oldest != null) {
            oldest.close();
        }
        return oldest != null;
    }

    private void everyTick() {
        tick++;
        listening.interestOps(SelectionKey.OP_ACCEPT);
        announce();
        if (held > MAX_HELD - Encoder.HEADER - Encoder.MAX_MESSAGE) {
            connections.stream().filter(c -> c.holdsMemory() && tick - c.active > STALLED_TICKS).toList().forEach(Connection::close);
        }
    }

    private void announce() {
        Leadership now = leadership();
        if (now.leader() != announced.leader() || now.term() != announced.term()) {
            announced = now;
            connections.forEach(Connection::touch);
        }
    }

    private void flush() {
        if (unflushed) {
            unflushed = false;
            replica.flush();
        }
    }

    private void sendAll() {
        ArrayList<Connection> all;
        synchronized (touchedLock) {
            all = touched;
            touched = sending;
        }
        for (int i = 0; i < all.size(); i++) {
            all.get(i).send(scratch);
        }
        all.clear();
        sending = all;
    }

    /** A node that stops or transfers the leadership rejects writes, so it does not claim to lead. */
    Leadership leadership() {
        Leadership now = calls.leadership();
        return stopping && now.leader() == node.id() ? new Leadership(0, now.term()) : now;
    }

    boolean hasRoom(boolean read, int length) {
        if (!read) {
            return writes == 0 || writes < capacity.writes() && writeBytes + length <= capacity.bytes();
        }
        int size = 0;
        for (Reads level : reads) {
            size += level == null ? 0 : level.size();
        }
        return size < MAX_READS;
    }

    void write(Connection from, int id, byte[] buffer, int offset, int length) {
        if (!Store.isCommand(length)) {
            from.refuse(id, "a command of " + length + " bytes: expected a key of 8 bytes and a value of at most 1 MiB");
        } else if (leadership().leader() != node.id()) {
            from.refuse(id, "this node does not lead");
        } else {
            writes++;
            writeBytes += length;
            unflushed = true;
            replica.propose(from, (long) length << 32 | Integer.toUnsignedLong(id), buffer, offset, length);
        }
    }

    void ended(int count, long bytes) {
        writes -= count;
        writeBytes -= bytes;
    }

    void read(Connection from, int id, int level, byte[] buffer, int offset, int length) {
        if (level < 0 || level >= reads.length || reads[level] == null || length != Store.KEY_BYTES) {
            from.refuse(id, "a read of level " + level + " and " + length + " bytes: expected one of " + replica.reads() + " and a key of 8 bytes");
        } else {
            reads[level].add(from, id, Decoder.fixed64(buffer, offset));
        }
    }

    void call(Connection from, int kind, byte[] request) {
        calls.start(kind, request, from::reply, () -> post(from::close));
    }

    /** Has a connection resumed in a later round. */
    void await(Connection connection) {
        waiting.add(connection);
    }

    boolean hold(int bytes) {
        return holdWithin(bytes, MAX_HELD);
    }

    boolean holdOutput(int bytes) {
        return holdWithin(bytes, 2 * MAX_HELD);
    }

    private boolean holdWithin(int bytes, long limit) {
        boolean fits = held + bytes <= limit;
        held += fits ? bytes : 0;
        return fits;
    }

    void release(int bytes) {
        held -= bytes;
    }

    void closed(Connection connection) {
        connections.remove(connection);
    }

    /** The buffer for system calls, with room for at most so many bytes. */
    ByteBuffer socketBuffer(int bytes) {
        return socketBuffer.clear().limit(Math.min(bytes, socketBuffer.capacity()));
    }

    int self() {
        return node.id();
    }

    long tick() {
        return tick;
    }

    static void closeQuietly(Closeable socket) {
        try {
            socket.close();
        } catch (IOException e) {
            // The descriptor is released in any case.
        }
    }
}
