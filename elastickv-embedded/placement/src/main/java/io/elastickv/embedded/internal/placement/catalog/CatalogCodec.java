package io.elastickv.embedded.internal.placement.catalog;

import io.elastickv.api.Bytes;
import io.elastickv.api.SlotRange;
import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.codec.Writable;
import io.elastickv.embedded.internal.common.ClusterVersion;
import io.elastickv.embedded.internal.placement.plan.model.AutomationSwitches;
import io.elastickv.embedded.internal.placement.plan.model.NodeState.Lifecycle;
import io.elastickv.embedded.internal.placement.plan.model.Operation;
import io.elastickv.embedded.internal.placement.plan.model.RelievedKey;
import io.elastickv.embedded.internal.placement.plan.model.ShardStamps;
import java.util.List;
import java.util.function.Function;

/**
 * Encodes and decodes the catalog's records. Each record starts with its format version. docs/formats.md describes the
 * fields.
 */
final class CatalogCodec {

    static final int VERSION = 1;
    private static final int VERSIONED_SETTINGS = 2;

    /** The ids that the next new shard and the next new operation will get. */
    record Counters(int nextShard, long nextOperation) {}

    /** The catalog's revision number and the time of that revision. Every change rewrites this record. */
    record Revision(long revision, long millis) {}

    private CatalogCodec() {}

    static byte[] encode(CatalogNode node) {
        return bytes(out -> {
            out.putText(node.name());
            out.putText(node.host());
            out.putInt(node.port());
            out.putText(node.nodeId());
            out.putText(node.zone());
            out.putLong(node.joinedMillis());
            out.putByte(code(node.lifecycle()));
            out.putLong(node.sinceMillis());
            out.putLong(node.refusedMillis());
        });
    }

    static CatalogNode node(String key, byte[] value) {
        return read(
                key,
                value,
                in -> new CatalogNode(
                        in.getText(),
                        in.getText(),
                        in.getInt(),
                        in.getText(),
                        in.getText(),
                        in.getLong(),
                        lifecycle(in.getByte()),
                        in.getLong(),
                        in.getLong()));
    }

    static byte[] encode(CatalogShard shard) {
        return bytes(out -> {
            out.putInt(shard.id());
            out.putLong(shard.epoch());
            writeRange(out, shard.slots());
            out.putOptionalText(shard.preferredLeader());
            ShardStamps stamps = shard.stamps();
            out.putLong(stamps.transferredMillis());
            out.putLong(stamps.movedMillis());
            out.putLong(stamps.splitMillis());
            out.putLong(stamps.mergedMillis());
            out.putLong(stamps.failedMillis());
            out.putInt(shard.relieved().size());
            for (RelievedKey key : shard.relieved()) {
                out.putShort(key.slot());
                writeBytes(out, key.key());
            }
        });
    }

    static CatalogShard shard(String key, byte[] value) {
        return read(key, value, in -> {
            int id = in.getInt();
            long epoch = in.getLong();
            SlotRange slots = readRange(in);
            String preferred = in.getOptionalText();
            ShardStamps stamps = new ShardStamps(in.getLong(), in.getLong(), in.getLong(), in.getLong(), in.getLong());
            List<RelievedKey> relieved = in.getList(in.getInt(), () -> new RelievedKey(in.getShort(), readBytes(in)));
            return new CatalogShard(id, epoch, slots, preferred, stamps, relieved);
        });
    }

    static byte[] encode(CatalogOperation operation) {
        return bytes(out -> {
            out.putLong(operation.id());
            out.put(operation.operation());
            out.putText(operation.reason());
            out.putText(operation.by());
            out.putLong(operation.startedMillis());
            CatalogOperation.At at = operation.at();
            out.putByte(at.phase().code());
            out.putInt(at.number());
            out.putLong(at.sinceMillis());
            out.putText(at.note());
            out.putInt(at.child());
            out.putLong(at.epoch());
            SlotRange piece = at.piece();
            out.putBoolean(piece != null);
            if (piece != null) {
                writeRange(out, piece);
            }
        });
    }

    static CatalogOperation operation(String key, byte[] value) {
        return read(
                key,
                value,
                in -> new CatalogOperation(
                        in.getLong(), Operation.read(in), in.getText(), in.getText(), in.getLong(), at(in)));
    }

    private static CatalogOperation.At at(ByteReader in) {
        Phase phase = Phase.ofCode(in.getByte());
        int number = in.getInt();
        long since = in.getLong();
        String note = in.getText();
        int child = in.getInt();
        long epoch = in.getLong();
        SlotRange piece = in.getBoolean() ? readRange(in) : null;
        return new CatalogOperation.At(phase, number, since, note, child, epoch, piece);
    }

    static byte[] encode(PastOperation past) {
        return bytes(out -> {
            out.putLong(past.id());
            out.put(past.operation());
            out.putText(past.reason());
            out.putText(past.by());
            out.putLong(past.startedMillis());
            out.putByte(past.outcome().code());
            out.putText(past.why());
            out.putLong(past.endedMillis());
        });
    }

    static PastOperation past(String key, byte[] value) {
        return read(
                key,
                value,
                in -> new PastOperation(
                        in.getLong(),
                        Operation.read(in),
                        in.getText(),
                        in.getText(),
                        in.getLong(),
                        PastOperation.Outcome.ofCode(in.getByte()),
                        in.getText(),
                        in.getLong()));
    }

    static byte[] encode(Tombstone tombstone) {
        return bytes(out -> {
            out.putInt(tombstone.shard());
            out.putShort(tombstone.nodes().size()).putEach(tombstone.nodes(), out::putText);
        });
    }

    static Tombstone tombstone(String key, byte[] value) {
        return read(key, value, in -> {
            int shard = in.getInt();
            List<String> nodes = in.getList(in.getShort(), in::getText);
            return new Tombstone(shard, nodes);
        });
    }

    /**
     * Encodes the settings as a catalog record. The format depends on the cluster version, a number that identifies the
     * features that all nodes support.
     *
     * <p>At cluster version {@link ClusterVersion#FIRST}, this method writes the original format, so that nodes of
     * release 0.0.1 can read the record. At later cluster versions, this method writes a newer format, which also
     * stores the cluster version.
     */
    static byte[] encode(CatalogSettings settings) {
        boolean first = settings.version() == ClusterVersion.FIRST;
        return bytes(first ? VERSION : VERSIONED_SETTINGS, out -> {
            out.putInt(settings.replicationFactor());
            out.putByte(code(settings.automation()));
            out.putInt(settings.minShards());
            if (!first) {
                out.putShort(settings.version());
                if (settings.upgradeHeld()) {
                    out.putBoolean(true);
                }
            }
        });
    }

    static CatalogSettings settings(String key, byte[] value) {
        boolean first = value.length == 0 || value[0] == VERSION;
        return read(
                key,
                value,
                first ? VERSION : VERSIONED_SETTINGS,
                in -> new CatalogSettings(
                        in.getInt(),
                        automation(in.getByte()),
                        in.getInt(),
                        first ? ClusterVersion.FIRST : in.getShort(),
                        !first && in.hasRemaining() && in.getBoolean()));
    }

    static byte[] encode(Counters counters) {
        return bytes(out -> {
            out.putInt(counters.nextShard());
            out.putLong(counters.nextOperation());
        });
    }

    static Counters counters(String key, byte[] value) {
        return read(key, value, in -> new Counters(in.getInt(), in.getLong()));
    }

    static byte[] encode(Revision revision) {
        return bytes(out -> {
            out.putLong(revision.revision());
            out.putLong(revision.millis());
        });
    }

    static Revision revision(String key, byte[] value) {
        return read(key, value, in -> new Revision(in.getLong(), in.getLong()));
    }

    // Enum constants have explicit codes, so that the stored bytes do not depend on the order of their declaration.

    static int code(AutomationSwitches automation) {
        return switch (automation) {
            case OFF -> 1;
            case REPAIRS -> 2;
            case ALL -> 3;
        };
    }

    static AutomationSwitches automation(int code) {
        return switch (code) {
            case 1 -> AutomationSwitches.OFF;
            case 2 -> AutomationSwitches.REPAIRS;
            case 3 -> AutomationSwitches.ALL;
            default -> throw new IllegalArgumentException("unknown automation code " + code);
        };
    }

    private static int code(Lifecycle lifecycle) {
        return switch (lifecycle) {
            case JOINING -> 1;
            case ACTIVE -> 2;
            case DRAINING -> 3;
        };
    }

    private static Lifecycle lifecycle(int code) {
        return switch (code) {
            case 1 -> Lifecycle.JOINING;
            case 2 -> Lifecycle.ACTIVE;
            case 3 -> Lifecycle.DRAINING;
            default -> throw new IllegalArgumentException("unknown node lifecycle code " + code);
        };
    }

    // Helpers for individual fields.

    private static void writeRange(ByteWriter out, SlotRange range) {
        out.putShort(range.first());
        out.putShort(range.last());
    }

    private static SlotRange readRange(ByteReader in) {
        return new SlotRange(in.getShort(), in.getShort());
    }

    private static void writeBytes(ByteWriter out, Bytes bytes) {
        out.putInt(bytes.length());
        out.putRaw(bytes.toByteArray());
    }

    private static Bytes readBytes(ByteReader in) {
        return Bytes.copyOf(in.getRaw(in.getInt()));
    }

    private static byte[] bytes(Writable fields) {
        return bytes(VERSION, fields);
    }

    private static byte[] bytes(int version, Writable fields) {
        return ByteWriter.encode(out -> out.putByte(version).put(fields));
    }

    private static <T> T read(String key, byte[] value, Function<ByteReader, T> reading) {
        return read(key, value, VERSION, reading);
    }

    private static <T> T read(String key, byte[] value, int readable, Function<ByteReader, T> reading) {
        return ByteReader.decode("the catalog's record " + key, value, in -> reading.apply(in.expectVersion(readable)));
    }
}
