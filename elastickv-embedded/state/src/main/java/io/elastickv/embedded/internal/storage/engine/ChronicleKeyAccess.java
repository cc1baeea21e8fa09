package io.elastickv.embedded.internal.storage.engine;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import net.openhft.chronicle.algo.hashing.LongHashFunction;
import net.openhft.chronicle.bytes.BytesStore;
import net.openhft.chronicle.bytes.RandomDataInput;
import net.openhft.chronicle.hash.AbstractData;
import net.openhft.chronicle.hash.Data;
import net.openhft.chronicle.hash.serialization.DataAccess;
import org.jspecify.annotations.Nullable;

/**
 * Lets Chronicle Map hash and compare a key directly in its array. Chronicle's own class wraps every key in a
 * reference-counted store, which allocates seven objects per lookup. Each thread gets its own {@link #copy}.
 */
final class ChronicleKeyAccess extends AbstractData<byte[]> implements DataAccess<byte[]> {
    private static final VarHandle LONG = MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.nativeOrder());
    private static final byte[] NO_KEY = {};

    private transient byte[] key = NO_KEY;

    @Override
    public Data<byte[]> getData(byte[] instance) {
        key = instance;
        return this;
    }

    @Override
    public void uninit() {
        key = NO_KEY;
    }

    @Override
    public long hash(LongHashFunction function) {
        return function.hashBytes(key);
    }

    @Override
    public boolean equivalent(RandomDataInput stored, long offset) {
        int at = 0;
        while (at + Long.BYTES <= key.length && (long) LONG.get(key, at) == stored.readLong(offset + at)) {
            at += Long.BYTES;
        }
        while (at < key.length && key[at] == stored.readByte(offset + at)) {
            at++;
        }
        return at == key.length;
    }

    @Override
    public RandomDataInput bytes() {
        return BytesStore.wrap(key);
    }

    @Override
    public long offset() {
        return 0;
    }

    @Override
    public long size() {
        return key.length;
    }

    @Override
    public byte[] get() {
        return key;
    }

    @Override
    public byte[] getUsing(byte @Nullable [] using) {
        return key.clone();
    }

    @Override
    public DataAccess<byte[]> copy() {
        return new ChronicleKeyAccess();
    }
}
