package io.elastickv.embedded.internal.storage.engine;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import net.openhft.chronicle.bytes.Bytes;
import net.openhft.chronicle.hash.serialization.SizedReader;
import org.jspecify.annotations.Nullable;

/**
 * Reads the values of a Chronicle Map. {@code map.get(key)} returns a copy of the value, as usual.
 * {@code map.getUsing(key, newLocation())} returns the value's <em>location</em>, which is its address and size in
 * native memory. A location is valid until the next write to the map.
 *
 * <p>Chronicle Map normally gives in-place access to a value through a query context. This class uses {@code getUsing}
 * instead, because that is faster. A query context consists of many objects for each map and thread, and those objects
 * are rarely in the processor's cache. {@code getUsing} touches only a few of the objects.
 */
final class ChronicleValueReader implements SizedReader<byte[]> {

    private static final VarHandle LONG = MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.nativeOrder());

    /** Returns an array that can receive a location. */
    static byte[] newLocation() {
        return new byte[2 * Long.BYTES];
    }

    static long address(byte[] location) {
        return (long) LONG.get(location, 0);
    }

    static int size(byte[] location) {
        return (int) (long) LONG.get(location, Long.BYTES);
    }

    @Override
    public byte[] read(Bytes<?> in, long size, byte @Nullable [] location) {
        long address = size == 0 ? 0 : in.addressForRead(in.readPosition());
        if (location == null) {
            return ChronicleGeneration.copyOf(address, (int) size);
        }
        LONG.set(location, 0, address);
        LONG.set(location, Long.BYTES, size);
        return location;
    }
}
