package io.elastickv.embedded.internal.storage.checkpoint;

import io.elastickv.embedded.internal.shared.Hashes;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The metadata of a checkpoint and the list of the checkpoint's data files. A checkpoint exists as soon as the manifest
 * is durable on disk. A manifest is immutable, so callers must not modify the {@code configuration} array.
 *
 * @param group the id of the Raft group
 * @param index the index of the last log entry whose effects the checkpoint includes
 * @param term the term of the log entry at {@code index}
 * @param configuration the group's configuration at {@code index}, as encoded by the Raft layer
 * @param epoch the shard's ownership epoch
 * @param slots the slot ranges that the shard owns, in ascending order; empty if the shard has handed all its slots to
 *     another shard
 * @param logTimeMillis the log time at {@code index}
 * @param keys the total number of keys in the bucket files
 * @param files the data files in reading order; methods with an {@code int file} parameter expect a position in this
 *     list
 * @param versionOffset the amount that the shard adds to a log index to compute the version of a written entry
 * @param given the slots that this shard no longer owns but still stores, because a merge has moved them to another
 *     shard; null if there are none
 * @param sessionsVersion the format version of the contents of the sessions file, at least 1
 */
public record CheckpointManifest(
        int group,
        long index,
        long term,
        byte[] configuration,
        long epoch,
        List<SlotSpan> slots,
        long logTimeMillis,
        long keys,
        List<CheckpointFile> files,
        long versionOffset,
        @Nullable GivenSlots given,
        int sessionsVersion) {

    private static final int FIXED_BYTES = 72;
    /**
     * The size in bytes of the fields that describe a shard merge. Manifests contain these fields in format version
     * {@link #MERGING_VERSION} and later.
     */
    private static final int MERGING_BYTES = 33;

    /**
     * The format version that adds the fields for a shard merge. A shard needs these fields if it has received slots
     * from another shard or handed slots to another shard.
     */
    private static final int MERGING_VERSION = 2;

    /**
     * The manifest format version that adds the field {@code sessionsVersion}. A manifest needs this field if the
     * sessions file has a version above 1.
     */
    private static final int SESSIONS_VERSION = 3;

    /** The format version that allows files of the kind {@link CheckpointFile.Kind#DATABASE}. */
    private static final int DATABASE_VERSION = 4;

    /** The size of the field that {@link #SESSIONS_VERSION} adds. */
    private static final int SESSIONS_BYTES = 4;

    private static final int SPAN_BYTES = 4;
    private static final int FILE_BYTES = 57;
    private static final int LENGTH_OFFSET = 12;

    /** An upper bound for the size of an encoded manifest. Real manifests are much smaller. */
    public static final int MAX_BYTES = FIXED_BYTES
            + MERGING_BYTES
            + SESSIONS_BYTES
            + (SlotSpan.MAX_SLOT + 1) * SPAN_BYTES
            + CheckpointFormat.MAX_CONFIGURATION_BYTES
            + CheckpointFormat.MAX_FILES * FILE_BYTES
            + Integer.BYTES;

    /** Copies the lists and checks that the components are consistent with each other. */
    public CheckpointManifest {
        slots = List.copyOf(slots);
        files = List.copyOf(files);
        if (index < 1 || term < 0 || keys < 0) {
            throw new IllegalArgumentException(
                    "invalid index, term or key count: index = " + index + ", term = " + term + ", keys = " + keys);
        }
        if (configuration.length > CheckpointFormat.MAX_CONFIGURATION_BYTES
                || files.size() > CheckpointFormat.MAX_FILES) {
            throw new IllegalArgumentException("too many files or too large a configuration: " + configuration.length
                    + " bytes and " + files.size() + " files");
        }
        if (versionOffset < 0 || sessionsVersion < 1) {
            throw new IllegalArgumentException("invalid version fields: versionOffset = " + versionOffset
                    + ", sessionsVersion = " + sessionsVersion);
        }
        checkSlots(slots);
        checkFiles(index, keys, files);
    }

    private static void checkSlots(List<SlotSpan> slots) {
        int last = -1;
        for (SlotSpan span : slots) {
            if (span.first() <= last) {
                throw new IllegalArgumentException("the slot ranges are out of order: " + slots);
            }
            last = span.last();
        }
    }

    private static void checkFiles(long index, long keys, List<CheckpointFile> files) {
        int lastSlot = -1;
        long sum = 0;
        int sessionsFiles = 0;
        for (CheckpointFile file : files) {
            if (file.length() < 0 || file.keys() < 0 || file.lastChange() < 0 || file.lastChange() > index) {
                throw new IllegalArgumentException("invalid file description " + file);
            }
            if (file.kind() == CheckpointFile.Kind.SESSIONS) {
                sessionsFiles++;
                continue;
            }
            if (file.slots().first() <= lastSlot) {
                throw new IllegalArgumentException("the buckets are out of order");
            }
            lastSlot = file.slots().last();
            sum += file.keys();
        }
        if (sum != keys || sessionsFiles != 1) {
            throw new IllegalArgumentException("expected " + keys + " keys and 1 sessions file, but found " + sum
                    + " keys and " + sessionsFiles + " sessions files");
        }
    }

    /** Returns the total size of the data files in bytes. The size of the manifest is not included. */
    public long totalBytes() {
        return files.stream().mapToLong(CheckpointFile::length).sum();
    }

    /** Returns whether entries are in a database. Such a checkpoint also has {@link AttachedFile}s. */
    public boolean hasDatabase() {
        return files.stream().anyMatch(file -> file.kind() == CheckpointFile.Kind.DATABASE);
    }

    String name() {
        return CheckpointFormat.manifestName(index);
    }

    /** Returns a manifest of the same state in other files, whose sessions file has the given format version. */
    CheckpointManifest withFiles(List<CheckpointFile> others, int version) {
        return new CheckpointManifest(
                group,
                index,
                term,
                configuration,
                epoch,
                slots,
                logTimeMillis,
                keys,
                others,
                versionOffset,
                given,
                version);
    }

    /** Returns the encoded manifest, including its format version and checksum. */
    public byte[] encode() {
        int version = version();
        int size = FIXED_BYTES
                + (version >= MERGING_VERSION ? MERGING_BYTES : 0)
                + (version >= SESSIONS_VERSION ? SESSIONS_BYTES : 0)
                + slots.size() * SPAN_BYTES
                + configuration.length
                + files.size() * FILE_BYTES
                + Integer.BYTES;
        ByteBuffer out = ByteBuffer.allocate(size);
        out.putLong(CheckpointFormat.MANIFEST_MAGIC).putInt(version);
        out.putInt(size);
        out.putInt(group).putLong(index).putLong(term).putLong(epoch).putLong(logTimeMillis);
        out.putLong(keys);
        out.putInt(slots.size()).putInt(configuration.length).putInt(files.size());
        if (version >= MERGING_VERSION) {
            putMerging(out);
        }
        if (version >= SESSIONS_VERSION) {
            out.putInt(sessionsVersion);
        }
        for (SlotSpan span : slots) {
            put(out, span);
        }
        out.put(configuration);
        for (CheckpointFile file : files) {
            out.put((byte) file.kind().code).putLong(file.number()).putLong(file.length());
            out.putInt(file.crc32c());
            put(out, file.slots());
            out.putLong(file.lastChange()).putLong(file.keys());
            out.putLong(file.keyBytes()).putLong(file.valueBytes());
        }
        out.putInt(Hashes.crc32c(out.array(), size - Integer.BYTES));
        return out.array();
    }

    /**
     * Returns the lowest format version that can represent this manifest, so that older releases can read the manifest
     * whenever possible.
     */
    private int version() {
        if (hasDatabase()) {
            return DATABASE_VERSION;
        }
        if (sessionsVersion > 1) {
            return SESSIONS_VERSION;
        }
        return versionOffset > 0 || given != null || slots.isEmpty() ? MERGING_VERSION : CheckpointFormat.VERSION;
    }

    private void putMerging(ByteBuffer out) {
        GivenSlots handedOver = given;
        out.putLong(versionOffset).put((byte) (handedOver == null ? 0 : 1));
        if (handedOver == null) {
            out.putLong(0).putInt(0).putInt(0).putLong(0);
        } else {
            out.putLong(handedOver.epoch());
            put(out, handedOver.slots());
            out.putInt(handedOver.to()).putLong(handedOver.versionFloor());
        }
    }

    private static void put(ByteBuffer out, SlotSpan span) {
        out.putShort((short) span.first()).putShort((short) span.last());
    }

    /**
     * Decodes a manifest that {@link #encode} produced.
     *
     * @throws MalformedCheckpointException if the bytes are not a valid manifest of a supported format version
     */
    public static CheckpointManifest decode(byte[] bytes) {
        if (bytes.length < FIXED_BYTES + Integer.BYTES) {
            throw new MalformedCheckpointException(bytes.length, "the manifest is truncated");
        }
        ByteBuffer in = ByteBuffer.wrap(bytes);
        if (in.getLong() != CheckpointFormat.MANIFEST_MAGIC) {
            throw new MalformedCheckpointException(0, "the file is not a checkpoint manifest");
        }
        int crcOffset = bytes.length - Integer.BYTES;
        boolean checksumMatches = in.getInt(crcOffset) == Hashes.crc32c(bytes, crcOffset);
        int version = in.getInt();
        if (version < CheckpointFormat.VERSION || version > DATABASE_VERSION) {
            throw new MalformedCheckpointException(
                    Long.BYTES,
                    "the manifest has format version " + Integer.toUnsignedString(version)
                            + ", but the supported versions are " + CheckpointFormat.VERSION + " to "
                            + DATABASE_VERSION,
                    checksumMatches);
        }
        int size = in.getInt();
        if (size != bytes.length) {
            throw new MalformedCheckpointException(
                    LENGTH_OFFSET,
                    "the manifest declares " + Integer.toUnsignedString(size) + " bytes, but has " + bytes.length);
        }
        if (!checksumMatches) {
            throw new MalformedCheckpointException(crcOffset, "the checksum of the manifest is wrong");
        }
        try {
            return decodeBody(in, crcOffset, version);
        } catch (IllegalArgumentException e) {
            throw new MalformedCheckpointException(in.position(), "the manifest is invalid: " + e.getMessage());
        }
    }

    private static CheckpointManifest decodeBody(ByteBuffer in, int end, int version) {
        int group = in.getInt();
        long index = in.getLong();
        long term = in.getLong();
        long epoch = in.getLong();
        long logTimeMillis = in.getLong();
        long keys = in.getLong();
        int spanCount = in.getInt();
        int configurationLength = in.getInt();
        int fileCount = in.getInt();
        boolean merging = version >= MERGING_VERSION;
        if (merging && end - in.position() < MERGING_BYTES + SESSIONS_BYTES) {
            throw new IllegalArgumentException("the data is truncated");
        }
        long versionOffset = merging ? in.getLong() : 0;
        GivenSlots given = merging ? given(in) : null;
        int sessionsVersion = version >= SESSIONS_VERSION ? in.getInt() : 1;
        if (spanCount < 0
                || configurationLength < 0
                || fileCount < 0
                || (long) spanCount * SPAN_BYTES + configurationLength + (long) fileCount * FILE_BYTES
                        != end - in.position()) {
            throw new IllegalArgumentException("the sizes of the sections do not add up to the total length");
        }
        List<SlotSpan> slots = new ArrayList<>(spanCount);
        for (int i = 0; i < spanCount; i++) {
            slots.add(span(in));
        }
        byte[] configuration = new byte[configurationLength];
        in.get(configuration);
        List<CheckpointFile> files = new ArrayList<>(fileCount);
        for (int i = 0; i < fileCount; i++) {
            files.add(new CheckpointFile(
                    kind(in.get()),
                    in.getLong(),
                    in.getLong(),
                    in.getInt(),
                    span(in),
                    in.getLong(),
                    in.getLong(),
                    in.getLong(),
                    in.getLong()));
        }
        CheckpointManifest manifest = new CheckpointManifest(
                group,
                index,
                term,
                configuration,
                epoch,
                slots,
                logTimeMillis,
                keys,
                files,
                versionOffset,
                given,
                sessionsVersion);
        if (manifest.version() != version) {
            throw new IllegalArgumentException("the format version does not match the contents");
        }
        return manifest;
    }

    private static @Nullable GivenSlots given(ByteBuffer in) {
        int presenceFlag = in.get();
        long epoch = in.getLong();
        SlotSpan slots = span(in);
        int to = in.getInt();
        long versionFloor = in.getLong();
        if (presenceFlag < 0 || presenceFlag > 1 || to < 0) {
            throw new IllegalArgumentException("the record of the slots handed to another shard is invalid");
        }
        return presenceFlag == 0 ? null : new GivenSlots(epoch, slots, to, versionFloor);
    }

    private static SlotSpan span(ByteBuffer in) {
        return new SlotSpan(in.getShort() & 0xffff, in.getShort() & 0xffff);
    }

    private static CheckpointFile.Kind kind(int code) {
        for (CheckpointFile.Kind kind : CheckpointFile.Kind.values()) {
            if (kind.code == code) {
                return kind;
            }
        }
        throw new IllegalArgumentException("unknown file kind " + code);
    }
}
