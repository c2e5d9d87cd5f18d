package raftrig.gateway;

import static raftrig.gateway.Tests.check;
import static raftrig.gateway.Tests.command;
import static raftrig.gateway.Tests.equal;
import static raftrig.gateway.Tests.fails;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.FutureTask;

final class StoreTest {
    private StoreTest() {}

    private static Store store(long... numbers) {
        Store store = new Store();
        for (int i = 0; i < numbers.length; i++) {
            store.apply(i + 1, command(7, numbers[i]));
        }
        return store;
    }

    private static byte[] writes(Store store) {
        Encoder out = new Encoder();
        store.writes(0, -1, out);
        return Arrays.copyOf(out.array(), out.size());
    }

    /** All four end with the same value and count. */
    static void testDigestCoversTheHistory() {
        Set<String> digests = new HashSet<>();
        for (Store store : new Store[] {store(1, 2, 3), store(2, 1, 3), store(1, 1, 3), store(1, 4, 3)}) {
            check(digests.add(store.status().digest()), store.status());
        }
        equal(store(1, 2, 3).status(), store(1, 2, 3).status());
    }

    static void testSnapshotIgnoresLaterWrites() throws IOException {
        Store store = store(5, 5, -1);
        for (int i = 0; i < 70_000; i++) {
            store.apply(10 + i, command(i, 65_536 + i)); // one full chunk
        }
        Store.Status status = store.status();
        byte[] writes = writes(store);
        Store.Snapshot snapshot = store.snapshot();
        for (int i = 0; i < 100_000; i++) {
            store.apply(100_000 + i, command(i, i));
        }
        Path file = Tests.directory().resolve("snapshot");
        snapshot.save(file);

        Store restored = store(9);
        restored.restore(file);
        equal(status, restored.status());
        equal(writes, writes(restored));
        for (int i = 0; i < 100_000; i++) {
            equal(i < 70_000 ? command(i, 65_536 + i) : null, restored.command(i));
            equal(command(i, i), store.command(i));
        }
    }

    /** A restore begins the numbering of snapshots anew, which must not make shared shards writable. */
    static void testSnapshotAfterRestore() throws IOException {
        Store store = store(1);
        store.restore(new ByteArrayInputStream(bytes(store.snapshot())));
        Store.Snapshot snapshot = store.snapshot();
        byte[] before = bytes(snapshot);
        store.apply(2, command(7, 2));
        equal(before, bytes(snapshot));
    }

    private static byte[] bytes(Store.Snapshot snapshot) throws IOException {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        snapshot.writeTo(out);
        return out.toByteArray();
    }

    static void testDamagedSnapshotChangesNothing() throws IOException {
        byte[] good = bytes(store(1, 2).snapshot());
        Store store = store(9);
        for (int i = 0; i < good.length; i += i < 100 ? 1 : 97) {
            byte[] flipped = good.clone();
            flipped[i] ^= 1;
            for (byte[] bad : new byte[][] {flipped, Arrays.copyOf(good, i), Arrays.copyOf(good, good.length + 1)}) {
                fails(IOException.class, "", () -> store.restore(new ByteArrayInputStream(bad)));
            }
        }
        equal(store(9).status(), store.status());
    }

    private static long paid(Store store) throws Decoder.Malformed {
        Encoder status = new Encoder();
        store.cost.report(status);
        Decoder fields = new Decoder().of(status.array(), 0, status.size());
        fields.tag();
        return fields.varint();
    }

    /** A warm-up's write sets the same key as a measured one, also in a store without a cost. */
    static void testOnlyWarmupWritesAreSpared() throws Exception {
        final long warmup = 1L << Store.WARMUP_BIT;
        Store store = new Store(5000);
        for (int i = 0; i < 1000; i++) {
            store.apply(1 + i, command(warmup | i, i));
        }
        long before = paid(store);
        check(before > 0 && before < 500, before + " of 1000 writes of a warm-up have paid");
        for (int i = 0; i < 5; i++) {
            store.apply(1001 + i, command(i, 1000 + i));
        }
        equal(before + 5, paid(store));

        Store restored = new Store();
        restored.restore(new ByteArrayInputStream(bytes(store.snapshot())));
        equal(command(4, 1004), restored.command(4));
        equal(command(warmup | 5, 5), restored.command(5));
    }

    static void testWriteNumbersAreBounded() {
        WriteNumbers set = new WriteNumbers();
        long chunks = WriteNumbers.MAX_BITMAPS + 1;
        for (long i = 0; i < chunks; i++) {
            check(set.add(i << 16), i);
        }
        equal((long) WriteNumbers.MAX_BITMAPS / 4 << 16, set.floor());
        check(set.add(0) && set.add(0), "a forgotten number is no duplicate");
        check(!set.add(set.floor()) && !set.add(chunks - 1 << 16), "a duplicate above the floor");
        equal(1L, set.count(0, set.floor() + 5));
    }

    static void testSnapshotIsDueByEntriesOrBytes() throws Exception {
        for (long[] limits : new long[][] {{3, 1000}, {1000, 48}}) {
            Store store = store(1, 2, 3, 4);
            store.snapshot();
            FutureTask<Long> due = new FutureTask<>(() -> {
                store.awaitSnapshotDue(limits[0], limits[1]);
                return store.status().count();
            });
            Thread waiter = Server.daemon("waiter", due);
            waiter.start();
            for (int i = 5; i <= 7; i++) {
                while (waiter.getState() != Thread.State.WAITING && !due.isDone()) {
                    Thread.sleep(1);
                }
                store.apply(i, command(7, i));
            }
            equal(7L, due.get());
        }
    }
}
