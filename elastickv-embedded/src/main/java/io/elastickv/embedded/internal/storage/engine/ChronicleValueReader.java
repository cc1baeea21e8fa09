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
 * <p>Chronicle Map's own way to reach a value in place is a query context. A context consists of many objects for each
 * map and thread, which are rarely in the processor's cache, while {@code getUsing} touches only a few of them.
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
