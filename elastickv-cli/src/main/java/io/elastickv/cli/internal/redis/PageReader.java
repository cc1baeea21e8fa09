package io.elastickv.cli.internal.redis;

import io.elastickv.api.Limits;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import redis.clients.jedis.exceptions.JedisDataException;
import redis.clients.jedis.util.RedisInputStream;

/**
 * Reads one page of a collection, and passes on the items in pieces while the reply arrives. No command limits the
 * bytes of a page, and the elements read so far say nothing about the next ones, so a page may exceed the heap.
 */
final class PageReader {

    private static final int PIECE_BYTES = 1 << 20;

    private final MemoryBudget memory;
    private final int itemsPerElement;
    private final Consumer<List<Object>> action;
    private final List<Object> piece = new ArrayList<>();
    private long pieceBytes;
    private long elementBytes;
    private boolean exclusive;
    private @Nullable KeyException failure;

    PageReader(MemoryBudget memory, int itemsPerElement, Consumer<List<Object>> action) {
        this.memory = memory;
        this.itemsPerElement = itemsPerElement;
        this.action = action;
    }

    /** Reads the whole reply. Returns the cursor of a scan, an empty array for a range, or the server's error. */
    Object read(RedisInputStream in, boolean scan) {
        if (in.readByte() == '-') {
            return new JedisDataException(in.readLine());
        }
        try {
            Object cursor = new byte[0];
            int items = in.readIntCrLf();
            if (scan) {
                cursor = readItem(in);
                in.readByte();
                items = in.readIntCrLf();
            }
            for (int i = 0; i < items; i += itemsPerElement) {
                elementBytes = 0;
                for (int j = 0; j < itemsPerElement; j++) {
                    piece.add(readItem(in));
                }
                if (exclusive) {
                    passOn();
                    release();
                }
            }
            return cursor;
        } finally {
            release();
        }
    }

    /** Passes on the last piece, and throws the failure that was deferred to keep the connection usable. */
    void finish() {
        passOn();
        if (failure != null) {
            throw failure;
        }
    }

    private void passOn() {
        try {
            if (failure == null && !piece.isEmpty()) {
                action.accept(piece);
            }
        } catch (KeyException e) {
            failure = e;
        }
        piece.clear();
        pieceBytes = 0;
    }

    private void release() {
        if (exclusive) {
            exclusive = false;
            memory.releaseAll();
        }
    }

    private Object readItem(RedisInputStream in) {
        byte type = in.readByte();
        if (type != '*' && type != '$') {
            return in.readLineBytes();
        }
        int length = in.readIntCrLf();
        if (type == '*') {
            List<Object> items = new ArrayList<>();
            for (int i = 0; i < length; i++) {
                items.add(readItem(in));
            }
            return items;
        }
        pieceBytes += length;
        elementBytes += length;
        if (elementBytes > Limits.MAX_VALUE_BYTES) {
            failure = new KeyException("too large: an element has more than " + Limits.MAX_VALUE_BYTES + " bytes");
        }
        if (pieceBytes > PIECE_BYTES && !exclusive) {
            memory.acquireAll();
            exclusive = true;
        }
        byte[] bytes = new byte[failure == null ? length : Math.min(length, 8_192)];
        for (int done = 0; done < length; ) {
            done += in.read(bytes, failure == null ? done : 0, Math.min(bytes.length, length - done));
        }
        in.readByte(); // The item ends with CR and LF.
        in.readByte();
        return failure == null ? bytes : List.of();
    }
}
