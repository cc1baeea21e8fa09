package io.elastickv.redis.internal.command.leader;

import io.elastickv.api.Bytes;
import io.elastickv.api.UnsafeBytes;
import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.collection.Thresholds;
import io.elastickv.redis.internal.command.Invocation;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A list of data commands that run atomically, with everything that the leader must know about the client.
 *
 * @param mayBlock whether a blocking command may ask to wait
 * @param wokenBy see {@link Invocation#wokenBy()}
 * @param rules the ACL rules that restrict the commands of scripts, or an empty string if there is no restriction
 * @param watched the keys that must be unchanged for the commands to run
 * @param thresholds the size thresholds of collections that are configured at the client's adapter
 */
public record LeaderRequest(
        List<Step> steps,
        boolean mayBlock,
        @Nullable Bytes wokenBy,
        String rules,
        Map<Bytes, Watches.Seen> watched,
        Thresholds thresholds) {

    /** The first byte of an encoded request. */
    private static final byte FORMAT = 1;

    /** One command of a request. */
    @SuppressWarnings("ArrayRecordComponent") // Steps are never compared.
    public record Step(byte[][] arguments, int database, boolean resp3) {}

    /** Returns the encoded request, or null if the request is too large to be the argument of a function. */
    public @Nullable Bytes encode() {
        return Wire.encode(out -> {
            out.putByte(FORMAT);
            out.putBoolean(mayBlock);
            out.putBytes(wokenBy == null ? new byte[0] : UnsafeBytes.array(wokenBy));
            Wire.putLatin1(out, rules);
            out.putVarint(watched.size());
            if (!watched.isEmpty()) { // Saves an iterator for most requests.
                watched.forEach((key, seen) -> {
                    out.putBytes(UnsafeBytes.array(key));
                    out.putLong(seen.version());
                    out.putLong(seen.expiresAtMillis());
                });
            }
            out.putVarint(steps.size());
            for (Step step : steps) {
                out.putByte(step.database());
                out.putBoolean(step.resp3());
                Wire.putArguments(out, step.arguments());
            }
            writeThresholds(out);
        });
    }

    private void writeThresholds(ByteWriter out) {
        boolean changed = !thresholds.equals(Thresholds.DEFAULT);
        out.putBoolean(changed);
        if (changed) {
            out.putLong(thresholds.hashFields());
            out.putLong(thresholds.hashValueBytes());
            out.putLong(thresholds.setIntegers());
            out.putLong(thresholds.sortedSetMembers());
            out.putLong(thresholds.sortedSetMemberBytes());
            out.putLong(thresholds.streamBlockEntries());
            out.putLong(thresholds.streamBlockBytes());
            // An adapter of cluster version 3 neither sends nor reads this last field.
            if (thresholds.sparseSketchBytes() != Thresholds.DEFAULT.sparseSketchBytes()) {
                out.putLong(thresholds.sparseSketchBytes());
            }
        }
    }

    private static Thresholds readThresholds(ByteReader in) {
        if (in.getByte() == 0) {
            return Thresholds.DEFAULT;
        }
        Thresholds read = new Thresholds(
                in.getLong(), in.getLong(), in.getLong(), in.getLong(), in.getLong(), in.getLong(), in.getLong());
        return in.hasRemaining() ? read.withSparseSketchBytes(in.getLong()) : read;
    }

    /**
     * Decodes a request. Returns null if the request has a format that this release does not know.
     *
     * @throws IllegalArgumentException if the bytes are malformed
     */
    public static @Nullable LeaderRequest decode(Bytes bytes) {
        return bytes.length() > 0 && bytes.byteAt(0) != FORMAT ? null : Wire.decode(bytes, LeaderRequest::read);
    }

    private static LeaderRequest read(ByteReader in) {
        in.expectVersion(FORMAT);
        boolean mayBlock = in.getByte() != 0;
        byte[] wokenBy = Wire.getBytes(in);
        String rules = Wire.getLatin1(in);
        Map<Bytes, Watches.Seen> watched = new LinkedHashMap<>();
        for (int left = in.getLength(); left > 0; left--) {
            watched.put(UnsafeBytes.wrap(Wire.getBytes(in)), new Watches.Seen(in.getLong(), in.getLong()));
        }
        List<Step> steps = new ArrayList<>();
        for (int left = in.getLength(); left > 0; left--) {
            int database = (byte) in.getByte();
            boolean resp3 = in.getByte() != 0;
            steps.add(new Step(Wire.getArguments(in), database, resp3));
        }
        return new LeaderRequest(
                steps,
                mayBlock,
                wokenBy.length == 0 ? null : UnsafeBytes.wrap(wokenBy),
                rules,
                watched,
                readThresholds(in));
    }
}
