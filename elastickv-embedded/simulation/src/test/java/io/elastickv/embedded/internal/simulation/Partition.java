package io.elastickv.embedded.internal.simulation;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.elastickv.api.KeySlot;
import io.elastickv.embedded.internal.command.Command;
import io.elastickv.embedded.internal.command.CommandResult;
import io.elastickv.embedded.internal.command.RangeCommand;
import io.elastickv.embedded.internal.command.field.ExpiryChange;
import io.elastickv.embedded.internal.command.field.KeyBounds;
import io.elastickv.embedded.internal.command.field.Precondition;
import io.elastickv.embedded.internal.command.field.StoredValue;
import io.elastickv.embedded.internal.command.query.Query;
import io.elastickv.embedded.internal.command.query.RangePage;
import io.elastickv.embedded.internal.command.query.RangeQuery;
import io.elastickv.embedded.internal.common.KeyInterval;
import io.elastickv.embedded.internal.servicestate.KeyRanges;
import io.elastickv.embedded.internal.simulation.PartitionRequest.Bound;
import io.elastickv.embedded.internal.simulation.PartitionRequest.Range;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/**
 * A partition (a group of sorted keys in one slot) that the simulation uses. This class converts a
 * {@link PartitionRequest} into the command or query that the public API would send. The class also converts the
 * results back.
 */
record Partition(String prefix, int slot) {

    /** The number of sort keys in a partition. */
    static final int KEYS = 48;

    /**
     * The three partitions (groups of sorted keys in one slot) that the simulation uses. Each partition deliberately
     * has neighboring keys, so a range operation that overruns its bounds hits those keys and is detected. Every
     * partition shares its slot with some of the simulation's ordinary keys ({@link Keys#EVERYWHERE}). The first two
     * partitions are also adjacent to each other in key order.
     */
    static final List<Partition> ALL = List.of(of("{R0}p"), of("{R0}q"), of("{R3}p"));

    private static Partition of(String prefix) {
        return new Partition(prefix, KeySlot.of(prefix.getBytes(UTF_8)));
    }

    /** Returns the call that executes the request. */
    Call call(PartitionRequest request) {
        byte[] bytes = prefix.getBytes(UTF_8);
        Keys.Key key = new Keys.Key(0, Keys.Use.PARTITION, prefix, bytes, bytes, slot);
        Call.Kind kind = request.reads() ? Call.Kind.READ_PARTITION : Call.Kind.WRITE_PARTITION;
        return new Call(kind, key, null, null, 0, new Call.InPartition(this, request));
    }

    Query query(PartitionRequest request) {
        if (request instanceof PartitionRequest.Page page) {
            return new RangeQuery.Page(slot, bounds(page.range()), page.reverse(), page.limit());
        } else if (request instanceof PartitionRequest.Count count) {
            return new RangeQuery.Count(slot, bounds(count.range()));
        }
        return new Query.Get(storedKey(((PartitionRequest.Get) request).key()));
    }

    Command command(PartitionRequest request) {
        if (request instanceof PartitionRequest.DeleteRange delete) {
            return new RangeCommand.Delete(slot, bounds(delete.range()));
        } else if (request instanceof PartitionRequest.Delete delete) {
            return new Command.Delete(storedKey(delete.key()), Precondition.ALWAYS, false);
        }
        PartitionRequest.Put put = (PartitionRequest.Put) request;
        ExpiryChange expiry = put.ttlMillis() > 0 ? new ExpiryChange.After(put.ttlMillis()) : ExpiryChange.NEVER;
        List<Command.Put> puts = new ArrayList<>();
        for (int key = put.first(); key <= put.last(); key++) {
            puts.add(new Command.Put(storedKey(key), put.value().getBytes(UTF_8), Precondition.ALWAYS, expiry, false));
        }
        return puts.size() == 1 ? puts.get(0) : new Command.AtomicBatch(List.of(), List.copyOf(puts));
    }

    /** Converts the result of a command to the form that {@link PartitionRequest#applyTo} returns. */
    static Object resultOf(PartitionRequest request, CommandResult result) {
        if (result instanceof CommandResult.Count count) {
            return count.count();
        } else if (result instanceof CommandResult.Written written) {
            // The model's put always succeeds, even if the entry expires at once.
            return written.applied() || request instanceof PartitionRequest.Put;
        }
        return result instanceof CommandResult.BatchDone batch ? batch.applied() : result;
    }

    List<Map.Entry<Integer, String>> entries(RangePage page) {
        return page.items().stream()
                .map(item -> Map.entry(sortKey(item.key()), text(Objects.requireNonNull(item.value()))))
                .toList();
    }

    static String text(StoredValue value) {
        return new String(value.value(), UTF_8);
    }

    /** Returns the sort key of a stored key, or -1 if the stored key belongs to another partition. */
    int sortKey(byte[] storedKey) {
        String text = new String(storedKey, UTF_8);
        return text.startsWith(prefix) ? Integer.parseInt(text.substring(prefix.length())) : -1;
    }

    private byte[] storedKey(int sortKey) {
        return (prefix + (sortKey < 10 ? "0" : "") + sortKey).getBytes(UTF_8);
    }

    /** Narrows the interval with the same methods as the public {@code KeyRange}. */
    private KeyBounds bounds(Range range) {
        KeyInterval keys = KeyInterval.withPrefix(prefix.getBytes(UTF_8));
        Bound lower = range.lower();
        if (lower != null) {
            keys = lower.inclusive() ? keys.atLeast(storedKey(lower.key())) : keys.after(storedKey(lower.key()));
        }
        Bound upper = range.upper();
        if (upper != null) {
            keys = upper.inclusive() ? keys.atMost(storedKey(upper.key())) : keys.before(storedKey(upper.key()));
        }
        return KeyRanges.bounds(keys);
    }
}
