package io.elastickv.embedded.internal.command;

import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.command.field.CommandLimits;
import io.elastickv.embedded.internal.command.field.ExpiryChange;
import io.elastickv.embedded.internal.command.field.Fields;
import io.elastickv.embedded.internal.command.field.Precondition;
import io.elastickv.embedded.internal.command.field.StoredValue;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * A step of a batch that puts a value, but contains only the bytes in which that value differs from the stored value
 * (ADR 0057). The new value consists of a prefix of the stored value, the given bytes, and a suffix of the stored
 * value.
 *
 * <p>A patch is also a requirement of its batch: no step runs unless the key is unchanged. A patch always refers to the
 * value that the key had before the batch. Patches need cluster version 3, and must not be part of a prepare.
 *
 * @param base the version and expiry time that the stored entry must have
 * @param prefixLength the number of bytes to keep from the start of the stored value
 * @param middle the bytes between the prefix and the suffix
 * @param suffixLength the number of bytes to keep from the end of the stored value
 * @param expiry the change to the key's expiry
 */
public record Patch(
        byte[] key, Precondition.Unchanged base, int prefixLength, byte[] middle, int suffixLength, ExpiryChange expiry)
        implements Command.Step {

    static final int TYPE = 65;

    /**
     * The size limit for the stored value and for the new value. Checkpoints are due after a certain number of log
     * bytes. Small patches of large values would therefore let a restart spend a very long time on replaying the log.
     */
    static final int MAX_VALUE_BYTES = 8 << 10;

    /** A patch that keeps fewer bytes than this saves too little to be worth the copying. */
    private static final int MIN_KEPT_BYTES = 64;

    private static final VarHandle LONGS = MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.nativeOrder());

    public Patch {
        CommandLimits.checkKey(key);
        if (prefixLength < 0
                || suffixLength < 0
                || (long) prefixLength + middle.length + suffixLength > MAX_VALUE_BYTES) {
            throw new IllegalArgumentException("a patched value must have 0 to " + MAX_VALUE_BYTES + " bytes");
        }
    }

    /**
     * Returns a patch that has the effect of an unconditional put, provided that the key still holds {@code stored}.
     * Returns null if the values are too large, are equal or have too little in common.
     */
    public static @Nullable Patch insteadOf(Command.Put put, StoredValue stored) {
        byte[] before = stored.value();
        byte[] after = put.value();
        int shorter = Math.min(before.length, after.length);
        if (shorter < MIN_KEPT_BYTES || Math.max(before.length, after.length) > MAX_VALUE_BYTES) {
            return null;
        }
        int prefix = Arrays.mismatch(before, after);
        if (prefix < 0) {
            // The values also look equal if an application has changed the array that it read, and has then put that
            // array. An empty patch would lose the change.
            return null;
        }
        int suffix = commonSuffixLength(before, after, shorter - prefix);
        return prefix + suffix < MIN_KEPT_BYTES
                ? null
                : new Patch(
                        put.key(),
                        new Precondition.Unchanged(stored.version(), stored.expiresAtMillis()),
                        prefix,
                        Arrays.copyOfRange(after, prefix, after.length - suffix),
                        suffix,
                        put.expiry());
    }

    private static int commonSuffixLength(byte[] first, byte[] second, int limit) {
        int length = 0;
        while (length + Long.BYTES <= limit
                && (long) LONGS.get(first, first.length - length - Long.BYTES)
                        == (long) LONGS.get(second, second.length - length - Long.BYTES)) {
            length += Long.BYTES;
        }
        while (length < limit && first[first.length - 1 - length] == second[second.length - 1 - length]) {
            length++;
        }
        return length;
    }

    /**
     * Returns the put that this patch stands for, or null if the patch was made for a different entry.
     *
     * @param stored the key's entry, or null if the key is absent or has expired
     */
    public Command.@Nullable Put toPut(@Nullable StoredValue stored) {
        if (stored == null
                || stored.version() != base.version()
                || stored.expiresAtMillis() != base.expiresAtMillis()
                || stored.value().length < prefixLength + suffixLength) {
            return null;
        }
        byte[] before = stored.value();
        byte[] after = new byte[prefixLength + middle.length + suffixLength];
        System.arraycopy(before, 0, after, 0, prefixLength);
        System.arraycopy(middle, 0, after, prefixLength, middle.length);
        System.arraycopy(before, before.length - suffixLength, after, after.length - suffixLength, suffixLength);
        return new Command.Put(key, after, Precondition.ALWAYS, expiry, false);
    }

    @Override
    public boolean addsData() {
        return true;
    }

    @Override
    public void writeTo(ByteWriter out) {
        out.putType(TYPE);
        base.writeBody(out.putBytes(key));
        out.putVarint(prefixLength).putBytes(middle).putVarint(suffixLength).put(expiry);
    }

    static Patch read(ByteReader in) {
        return new Patch(
                Fields.key(in),
                new Precondition.Unchanged(in.getVarint(), in.getVarint()),
                in.getVarint(MAX_VALUE_BYTES),
                in.getBytes(MAX_VALUE_BYTES),
                in.getVarint(MAX_VALUE_BYTES),
                ExpiryChange.read(in));
    }
}
