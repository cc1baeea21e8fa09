package io.elastickv.redis.internal.command;

import io.elastickv.api.Bytes;
import io.elastickv.api.UnsafeBytes;
import io.elastickv.api.internal.collection.Thresholds;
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
record Request(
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
    record Step(byte[][] arguments, int database, boolean resp3) {}

    /** Returns the encoded request, or null if the request is too large to be the argument of a function. */
    @Nullable
    Bytes encode() {
        return Wire.encode(out -> {
            out.writeByte(FORMAT);
            out.writeBoolean(mayBlock);
            out.writeBytes(wokenBy == null ? new byte[0] : UnsafeBytes.array(wokenBy));
            out.writeText(rules);
            out.writeInt(watched.size());
            watched.forEach((key, seen) -> {
                out.writeBytes(UnsafeBytes.array(key));
                out.writeLong(seen.version());
                out.writeLong(seen.expiresAtMillis());
            });
            out.writeInt(steps.size());
            for (Step step : steps) {
                out.writeByte(step.database());
                out.writeBoolean(step.resp3());
                out.writeArguments(step.arguments());
            }
            writeThresholds(out);
        });
    }

    private void writeThresholds(Wire.Out out) {
        boolean changed = !thresholds.equals(Thresholds.DEFAULT);
        out.writeBoolean(changed);
        if (changed) {
            out.writeLong(thresholds.hashFields());
            out.writeLong(thresholds.hashValueBytes());
            out.writeLong(thresholds.setIntegers());
            out.writeLong(thresholds.sortedSetMembers());
            out.writeLong(thresholds.sortedSetMemberBytes());
            out.writeLong(thresholds.streamBlockEntries());
            out.writeLong(thresholds.streamBlockBytes());
            // An adapter of cluster version 3 neither sends nor reads this last field.
            if (thresholds.sparseSketchBytes() != Thresholds.DEFAULT.sparseSketchBytes()) {
                out.writeLong(thresholds.sparseSketchBytes());
            }
        }
    }

    private static Thresholds readThresholds(Wire.In in) {
        if (!in.readBoolean()) {
            return Thresholds.DEFAULT;
        }
        Thresholds read = new Thresholds(
                in.readLong(),
                in.readLong(),
                in.readLong(),
                in.readLong(),
                in.readLong(),
                in.readLong(),
                in.readLong());
        return in.hasMore() ? read.withSparseSketchBytes(in.readLong()) : read;
    }

    /**
     * Decodes a request. Returns null if the request has a format that this release does not know.
     *
     * @throws IllegalArgumentException if the bytes are malformed
     */
    static @Nullable Request decode(Bytes bytes) {
        Wire.In in = new Wire.In(bytes);
        if (in.readByte() != FORMAT) {
            return null;
        }
        boolean mayBlock = in.readBoolean();
        byte[] wokenBy = in.readBytes();
        String rules = in.readText();
        Map<Bytes, Watches.Seen> watched = new LinkedHashMap<>();
        for (int left = in.readCount(); left > 0; left--) {
            watched.put(UnsafeBytes.wrap(in.readBytes()), new Watches.Seen(in.readLong(), in.readLong()));
        }
        List<Step> steps = new ArrayList<>();
        for (int left = in.readCount(); left > 0; left--) {
            int database = in.readByte();
            boolean resp3 = in.readBoolean();
            steps.add(new Step(in.readArguments(), database, resp3));
        }
        return new Request(
                steps,
                mayBlock,
                wokenBy.length == 0 ? null : UnsafeBytes.wrap(wokenBy),
                rules,
                watched,
                readThresholds(in));
    }
}
