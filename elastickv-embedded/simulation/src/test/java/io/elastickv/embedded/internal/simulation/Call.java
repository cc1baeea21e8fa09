package io.elastickv.embedded.internal.simulation;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.elastickv.embedded.internal.command.Command;
import io.elastickv.embedded.internal.command.field.ExpiryChange;
import io.elastickv.embedded.internal.command.field.Precondition;
import io.elastickv.embedded.internal.command.query.Query;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * An operation that a client wants to execute.
 *
 * @param expected for a compare-and-set, the value that the key must have, or null if the key must be absent
 * @param value for a write, the new value
 * @param inPartition the operation if the key is a partition, and otherwise null
 */
record Call(
        Kind kind,
        Keys.Key key,
        @Nullable String expected,
        @Nullable String value,
        long ttlMillis,
        @Nullable InPartition inPartition) {

    /** An operation on a partition. */
    record InPartition(Partition partition, PartitionRequest request) {}

    Call(Kind kind, Keys.Key key, @Nullable String expected, @Nullable String value, long ttlMillis) {
        this(kind, key, expected, value, ttlMillis, null);
    }

    enum Kind {
        GET,
        PUT,
        CAS,
        DELETE,
        INCREMENT,
        GET_PAIR,
        PUT_PAIR,
        READ_PARTITION,
        WRITE_PARTITION,
        /** A command that is sent to the wrong group. The group must reject the command when applying it. */
        MISROUTED;

        boolean reads() {
            return this == GET || this == GET_PAIR || this == READ_PARTITION;
        }
    }

    Query query() {
        if (inPartition != null) {
            return inPartition.partition.query(inPartition.request);
        }
        return kind == Kind.GET ? new Query.Get(key.bytes()) : new Query.GetMany(List.of(key.bytes(), key.twin()));
    }

    Command command() {
        if (inPartition != null) {
            return inPartition.partition.command(inPartition.request);
        }
        return switch (kind) {
            case PUT, MISROUTED -> put(key.bytes(), Precondition.ALWAYS);
            case CAS ->
                put(
                        key.bytes(),
                        expected == null ? Precondition.ABSENT : new Precondition.ValueIs(expected.getBytes(UTF_8)));
            case DELETE -> new Command.Delete(key.bytes(), Precondition.ALWAYS, value != null);
            case INCREMENT -> new Command.Increment(key.bytes(), 1);
            case PUT_PAIR ->
                new Command.AtomicBatch(
                        List.of(),
                        List.of(put(key.bytes(), Precondition.ALWAYS), put(key.twin(), Precondition.ALWAYS)));
            default -> throw new IllegalStateException(kind + " is not a command");
        };
    }

    private Command.Put put(byte[] bytes, Precondition condition) {
        byte[] written = value == null ? new byte[0] : value.getBytes(UTF_8);
        ExpiryChange expiry = ttlMillis > 0 ? new ExpiryChange.After(ttlMillis) : ExpiryChange.NEVER;
        return new Command.Put(bytes, written, condition, expiry, false);
    }
}
