package raftrig.aeron;

import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Arrays;
import java.util.Base64;
import org.agrona.DirectBuffer;
import org.agrona.collections.Long2ObjectHashMap;

/**
 * Which requests were applied, by their numbers. To count them is not enough: one lost and one applied twice make two.
 * Numbers that lie close to each other share a part, a bit each, and a part that is full takes no memory. It is safe
 * for concurrent use.
 */
final class Requests {
    /** Where a request has its number; the bytes before it are its client's own. */
    static final int NUMBER_OFFSET = Long.BYTES;
    /** Bytes of a page, at most. */
    static final int PAGE_BYTES = 128 << 10;

    private static final int PART_SHIFT = 16;
    private static final int PART_BITS = 1 << PART_SHIFT;
    /** The index of a part in groups of seven bits, what kind of part it is, and its bits. */
    private static final int MAX_PART_BYTES = 7 + 1 + PART_BITS / 8;
    /**
     * Parts that are not full, at most, 8 KiB each. One more, and the lowest quarter is forgotten, full ones below it
     * included.
     */
    static final int MAX_PARTS = 8192;

    private static final class Part {
        final long[] words = new long[PART_BITS / Long.SIZE];
        int size;
    }

    private static final Part FULL = new Part();

    static {
        Arrays.fill(FULL.words, -1);
        FULL.size = PART_BITS;
    }

    private final Long2ObjectHashMap<Part> parts = new Long2ObjectHashMap<>();
    /** Parts that are not full. */
    private int partial;
    /** Parts below this one have been forgotten. */
    private long floor;
    private long twice;

    /** Adds the number of a request, which has none when it is too short for one, or when that is 0. */
    void add(DirectBuffer buffer, int offset, int length) {
        if (length >= NUMBER_OFFSET + Long.BYTES) {
            long number = buffer.getLong(offset + NUMBER_OFFSET, ByteOrder.LITTLE_ENDIAN);
            if (number != 0) {
                add(number);
            }
        }
    }

    synchronized void add(long number) {
        long index = number >>> PART_SHIFT;
        Part part = parts.get(index);
        if (part == null) {
            if (partial == MAX_PARTS) {
                forget();
            }
            if (index < floor) {
                return;
            }
            part = new Part();
            parts.put(index, part);
            partial++;
        }
        int word = (int) (number >>> 6) & part.words.length - 1;
        long bit = 1L << number;
        if ((part.words[word] & bit) != 0) {
            twice++;
            return;
        }
        part.words[word] |= bit;
        if (++part.size == PART_BITS) {
            parts.put(index, FULL);
            partial--;
        }
    }

    private void forget() {
        for (long index : within(0, -1)) {
            if (partial <= MAX_PARTS / 4 * 3) {
                return;
            }
            if (parts.remove(index) != FULL) {
                partial--;
            }
            floor = index + 1;
        }
    }

    /** The parts that have numbers from first to last, in order. */
    private long[] within(long first, long last) {
        return parts.keySet().stream().mapToLong(Long::longValue)
            .filter(index -> index >= first >>> PART_SHIFT && index <= last >>> PART_SHIFT).sorted().toArray();
    }

    /**
     * Writes the parts that have numbers from first to last, both unsigned: the part's index, and 1 when it is full, or
     * 0 and its bits. The client reads them so too.
     *
     * @return the number to go on from when the page has no room for more, else 0
     */
    synchronized long put(ByteBuffer page, long first, long last) {
        page.order(ByteOrder.LITTLE_ENDIAN);
        for (long index : within(first, last)) {
            if (page.remaining() < MAX_PART_BYTES) {
                return index << PART_SHIFT;
            }
            long rest = index;
            for (; rest > 0x7f; rest >>>= 7) {
                page.put((byte) (rest | 0x80));
            }
            page.put((byte) rest);
            Part part = parts.get(index);
            page.put((byte) (part == FULL ? 1 : 0));
            if (part != FULL) {
                page.asLongBuffer().put(part.words);
                page.position(page.position() + PART_BITS / 8);
            }
        }
        return 0;
    }

    /** Adds the parts of a page. */
    synchronized void take(ByteBuffer page) {
        page.order(ByteOrder.LITTLE_ENDIAN);
        try {
            while (page.hasRemaining()) {
                long index = 0;
                int shift = 0;
                byte next;
                do {
                    next = page.get();
                    index |= (next & 0x7fL) << shift;
                    shift += 7;
                } while (next < 0 && shift < Long.SIZE - PART_SHIFT);
                Part part = FULL;
                if (page.get() == 0) {
                    part = new Part();
                    page.asLongBuffer().get(part.words);
                    page.position(page.position() + PART_BITS / 8);
                    part.size = Arrays.stream(part.words).mapToInt(Long::bitCount).sum();
                    partial++;
                }
                if (next < 0 || part.size == 0 || partial > MAX_PARTS || parts.put(index, part) != null) {
                    throw new IllegalStateException("the snapshot's request set is malformed");
                }
            }
        } catch (BufferUnderflowException e) {
            throw new IllegalStateException("the snapshot's request set is truncated", e);
        }
    }

    /** Below this number none is known any more. */
    synchronized long floor() {
        return floor << PART_SHIFT;
    }

    /** How many requests were applied that had been applied before. */
    synchronized long twice() {
        return twice;
    }

    /** Begins with what a snapshot says beside the parts. */
    synchronized void restore(long floor, long twice) {
        this.floor = floor >>> PART_SHIFT;
        this.twice = twice;
    }

    /** What the client asks for: one page, with the names and the encoding that it reads. */
    synchronized String json(long first, long last) {
        ByteBuffer page = ByteBuffer.allocate(PAGE_BYTES);
        long next = put(page, first, last);
        return String.format("{\"writes\":\"%s\",\"next\":%s,\"floor\":%s,\"twice\":%d}",
            Base64.getEncoder().encodeToString(Arrays.copyOf(page.array(), page.position())),
            Long.toUnsignedString(next), Long.toUnsignedString(floor()), twice);
    }
}
