package io.elastickv.embedded.internal.function;

import io.elastickv.api.Bytes;
import io.elastickv.api.Limits;
import io.elastickv.api.UnsafeBytes;
import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.codec.MalformedMessageException;
import io.elastickv.embedded.internal.codec.Writable;
import io.elastickv.embedded.internal.transaction.CallId;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A call of a registered function, as one node sends it to another. Format 1 is used until cluster version 3 is active.
 *
 * <pre>
 * format u8 = 1 | name | key | argument | timeout in ns
 * format u8 = 2 | name | kind u8 | key count | keys | argument | timeout in ns | call ID
 * </pre>
 *
 * <p>The kind is 0 for a function on one key, 1 for a transaction function, and 2 for an internal call of a transaction
 * function.
 *
 * @param transactional whether the name refers to a transaction function instead of a function on one key
 * @param internal whether the higher limits of internal calls apply
 * @param id identifies the call, or is null if the call is sent only once
 */
record FunctionRequest(
        String name,
        boolean transactional,
        boolean internal,
        List<Bytes> keys,
        Bytes argument,
        long timeoutNanos,
        @Nullable CallId id)
        implements Writable {

    private static final int WITHOUT_ID = 1;
    private static final int WITH_ID = 2;

    private static final List<Integer> KINDS = List.of(0, 1, 2);

    FunctionRequest copy(long remainingNanos, @Nullable CallId callId) {
        return new FunctionRequest(name, transactional, internal, keys, argument, remainingNanos, callId);
    }

    @Override
    public void writeTo(ByteWriter out) {
        out.putByte(id == null ? WITHOUT_ID : WITH_ID).putText(name);
        if (id != null) {
            out.putByte(internal ? 2 : transactional ? 1 : 0).putVarint(keys.size());
        }
        keys.forEach(key -> out.putBytes(UnsafeBytes.array(key)));
        out.putBytes(UnsafeBytes.array(argument)).putLong(timeoutNanos);
        if (id != null) {
            out.put(id);
        }
    }

    static FunctionRequest read(ByteReader in) {
        int format = in.getByte();
        if (format != WITHOUT_ID && format != WITH_ID) {
            throw new MalformedMessageException("unknown format " + format + " of a function call");
        }
        boolean hasId = format == WITH_ID;
        String name = in.getText();
        int kind = hasId ? in.getOneOf(KINDS) : 0;
        List<Bytes> keys =
                in.getList(hasId ? in.getCount(2) : 1, () -> UnsafeBytes.wrap(in.getBytes(Limits.MAX_KEY_BYTES)));
        if (keys.isEmpty()) {
            throw new MalformedMessageException("a function call has no key");
        }
        Bytes argument = UnsafeBytes.wrap(in.getBytes(Limits.MAX_VALUE_BYTES));
        return new FunctionRequest(
                name, kind > 0, kind == 2, keys, argument, in.getLong(), hasId ? CallId.read(in) : null);
    }
}
