package raftrig.gateway;

import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.zip.CRC32;
import java.util.zip.CheckedInputStream;
import java.util.zip.CheckedOutputStream;

/** The state machine: the values by key, a count, a digest, and the write numbers. It is safe for concurrent use. */
public final class Store {
    static final int KEY_BYTES = 8;
    static final int MAX_COMMAND = KEY_BYTES + (1 << 20);
    /** This bit of a key marks a write of the JIT warm-up. Logs and snapshots keep it, so it is ignored without a cost too. */
    static final int WARMUP_BIT = 62;
    private static final long KEY_MASK = ~(1L << WARMUP_BIT);
    /** A snapshot shares the shards, and the next write to one copies it, so that there is no long pause. */
    private static final int SHARD_BITS = 12;
    /** Above this many keys, the entries between snapshots grow in proportion, as with the Go servers. */
    private static final int KEYS_PER_THRESHOLD = 1 << 18;
    private static final long MAGIC = 0x7272_6967_6a76_6d01L; // "rrigjvm", and the format's version

    /** It is null without --apply-us. */
    final Cost cost;
    private final CRC32 crc = new CRC32();
    private State state = new State();
    private long epoch;
    // The writes since the last snapshot, and the limits for which a thread waits.
    private long newEntries;
    private long newBytes;
    private long entryLimit = Long.MAX_VALUE;
    private long byteLimit = Long.MAX_VALUE;

    record Status(long applied, long count, String digest) {}

    private static final class State {
        Table[] shards = new Table[1 << SHARD_BITS];
        WriteNumbers writes = new WriteNumbers();
        WriteNumbers twice = new WriteNumbers();
        long applied;
        long count;
        long digest;
        long keys;
        long bytes;

        void put(byte[] command, long epoch) {
            long key = Decoder.fixed64(command, 0) & KEY_MASK;
            int i = shardOf(key);
            if (shards[i] == null || shards[i].epoch != epoch) {
                shards[i] = new Table(shards[i], epoch);
            }
            byte[] old = shards[i].put(key, command);
            keys += old == null ? 1 : 0;
            bytes += command.length - (old == null ? 0 : old.length);
        }
    }

    /** A state that later commands do not change. */
    public static final class Snapshot {
        private final State state = new State();

        private Snapshot(State from) {
            state.shards = from.shards.clone();
            state.writes = from.writes.copy();
            state.twice = from.twice.copy();
            state.applied = from.applied;
            state.count = from.count;
            state.digest = from.digest;
            state.keys = from.keys;
        }

        /** The index of its last command. */
        public long applied() {
            return state.applied;
        }

        /** Writes and syncs a file, which appears whole or not at all. */
        public void save(Path file) throws IOException {
            DataDir.writeSynced(file, this::writeTo);
        }

        /** Buffers its output, and does not close the stream. */
        public void writeTo(OutputStream to) throws IOException {
            CheckedOutputStream checked = new CheckedOutputStream(to, new CRC32());
            DataOutputStream out = new DataOutputStream(new BufferedOutputStream(checked, 64 << 10));
            for (long word : new long[] {MAGIC, state.applied, state.count, state.digest, state.keys}) {
                out.writeLong(word);
            }
            for (Table shard : state.shards) {
                if (shard != null) {
                    write(shard, out);
                }
            }
            state.writes.writeTo(out);
            state.twice.writeTo(out);
            out.flush();
            out.writeLong(checked.getChecksum().getValue());
            out.flush();
        }

        private static void write(Table shard, DataOutputStream out) throws IOException {
            for (byte[] command : shard.slots()) {
                if (command != null) {
                    out.writeInt(command.length);
                    out.write(command);
                }
            }
        }
    }

    Store() {
        this(0);
    }

    Store(int applyUs) {
        cost = applyUs == 0 ? null : new Cost(applyUs);
    }

    private static int shardOf(long key) {
        return (int) (Table.hash(key) >>> 64 - SHARD_BITS);
    }

    static boolean isCommand(int length) {
        return length >= KEY_BYTES && length <= MAX_COMMAND;
    }

    /** Applies the command at an index of the log. The store keeps the array, to which nobody may write again. */
    public void apply(long index, byte[] command) {
        if (cost != null && isCommand(command.length)) {
            cost.pay(Decoder.fixed64(command, 0)); // without the lock, for which a status or a local read would wait
        }
        update(index, command);
    }

    private synchronized void update(long index, byte[] command) {
        State s = state;
        s.applied = index;
        if (!isCommand(command.length)) {
            return;
        }
        s.put(command, epoch);
        s.count++;
        crc.reset();
        crc.update(command, 0, command.length);
        // Each step is one-to-one in the digest, the command's hash and the index.
        long mixed = Long.rotateLeft((s.digest ^ crc.getValue() ^ (long) command.length << 32) * 0x9E3779B97F4A7C15L, 31) + index;
        s.digest = mixed ^ mixed >>> 29;
        if (command.length >= KEY_BYTES + Long.BYTES) {
            long number = Decoder.fixed64(command, KEY_BYTES);
            if (!s.writes.add(number)) {
                s.twice.add(number);
            }
        }
        newEntries++;
        newBytes += command.length;
        if (isDue()) {
            entryLimit = byteLimit = Long.MAX_VALUE;
            notifyAll();
        }
    }

    /** Returns the state of this moment. It copies no keys or values. */
    public synchronized Snapshot snapshot() {
        epoch++;
        newEntries = newBytes = 0;
        return new Snapshot(state);
    }

    /** Replaces the state with a saved snapshot. After an exception the state is unchanged. */
    public void restore(Path file) throws IOException {
        try (InputStream in = Files.newInputStream(file)) {
            restore(in);
        } catch (IOException e) {
            throw new IOException("snapshot " + file + ": " + (e instanceof EOFException ? "truncated" : Server.describe(e)));
        }
    }

    /** The same from a stream, which it reads to its end and does not close. */
    public void restore(InputStream from) throws IOException {
        CheckedInputStream checked = new CheckedInputStream(new BufferedInputStream(from, 64 << 10), new CRC32());
        DataInputStream in = new DataInputStream(checked);
        if (in.readLong() != MAGIC) {
            throw new IOException("another format or version");
        }
        State fresh = new State();
        fresh.applied = in.readLong();
        fresh.count = in.readLong();
        fresh.digest = in.readLong();
        for (long left = in.readLong(); left > 0; left--) {
            int length = in.readInt();
            if (!isCommand(length)) {
                throw new IOException("damaged: a command of " + length + " bytes");
            }
            byte[] command = new byte[length];
            in.readFully(command);
            fresh.put(command, 0);
        }
        fresh.writes = WriteNumbers.read(in);
        fresh.twice = WriteNumbers.read(in);
        if (checked.getChecksum().getValue() != in.readLong() || in.read() >= 0) {
            throw new IOException("damaged: wrong checksum");
        }
        synchronized (this) {
            state = fresh;
            epoch = newEntries = newBytes = 0;
        }
    }

    private boolean isDue() {
        return newEntries >= entryLimit || newBytes >= byteLimit;
    }

    /** Waits until a snapshot is due. Both limits grow with the state, so that the cost per write stays bounded. */
    synchronized void awaitSnapshotDue(long entries, long bytes) throws InterruptedException {
        while (true) {
            entryLimit = (long) (entries * Math.max(1, (double) state.keys / KEYS_PER_THRESHOLD));
            byteLimit = Math.max(bytes, state.bytes);
            if (isDue()) {
                return;
            }
            wait();
        }
    }

    synchronized Status status() {
        return new Status(state.applied, state.count, HexFormat.of().toHexDigits(state.digest));
    }

    /** Returns the last command for a key, or null. */
    synchronized byte[] command(long key) {
        Table shard = state.shards[shardOf(key & KEY_MASK)];
        return shard == null ? null : shard.get(key & KEY_MASK);
    }

    /** Sets the commands of the keys, all at the index that it returns. */
    synchronized long commands(long[] keys, byte[][] commands) {
        for (int i = 0; i < keys.length; i++) {
            commands[i] = command(keys[i]);
        }
        return state.applied;
    }

    /** Encodes a WritesResponse. */
    synchronized void writes(long first, long last, Encoder out) {
        Encoder page = new Encoder();
        long next = state.writes.page(first, last, page);
        out.message(1, page).number(2, next).number(3, state.twice.count(first, last)).number(4, state.writes.floor());
    }
}
