package io.elastickv.embedded.internal.client.call;

import io.elastickv.api.ElastickvException;
import io.elastickv.api.KeySlot;
import io.elastickv.api.ReadConsistency;
import io.elastickv.api.UnavailableException;
import io.elastickv.embedded.internal.command.Command;
import io.elastickv.embedded.internal.command.CommandResult;
import io.elastickv.embedded.internal.command.field.CommandLimits;
import io.elastickv.embedded.internal.command.field.Precondition;
import io.elastickv.embedded.internal.command.query.Query;
import io.elastickv.embedded.internal.command.query.QueryResult;
import io.elastickv.embedded.internal.routing.Completion;
import io.elastickv.embedded.internal.routing.RouteTable;
import io.elastickv.embedded.internal.routing.Router;
import io.elastickv.embedded.internal.routing.ShardRoute;
import io.elastickv.embedded.internal.shared.ClusterFeature;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Creates calls that send one command or query to one shard and convert the result. */
public final class ShardCalls {

    private ShardCalls() {}

    public static <R extends CommandResult, T> Call<T> command(
            int slot, Command command, int bytes, Class<R> type, Function<R, T> map) {
        return (requests, deadlineNanos, completion) -> requests.whenOpen(
                deadlineNanos,
                completion,
                () -> requests.write(slot, command, bytes, deadlineNanos, expecting(type, map, completion)));
    }

    /** Returns a call that starts {@code call} only if the given feature is active. See {@link Router#whenActive}. */
    public static <T extends @Nullable Object> Call<T> since(ClusterFeature feature, Call<T> call) {
        return (requests, deadlineNanos, completion) -> requests.whenOpen(
                deadlineNanos,
                completion,
                () -> requests.whenActive(
                        feature, deadlineNanos, completion, () -> call.start(requests, deadlineNanos, completion)));
    }

    /** Returns a call that sends a linearizable query. */
    public static <R extends QueryResult, T> Call<T> query(int slot, Query query, Class<R> type, Function<R, T> map) {
        return query(slot, query, ReadConsistency.linearizable(), type, map);
    }

    public static <R extends QueryResult, T> Call<T> query(
            int slot, Query query, ReadConsistency consistency, Class<R> type, Function<R, T> map) {
        return (requests, deadlineNanos, completion) -> requests.whenOpen(
                deadlineNanos,
                completion,
                () -> requests.read(slot, query, consistency, deadlineNanos, expecting(type, map, completion)));
    }

    /**
     * Returns a completion that passes on results of the expected type. Any other result becomes the failure that
     * {@link #unexpected} returns.
     */
    static <S, R extends S> Completion<S> expecting(Class<R> type, Completion<R> completion) {
        return expecting(type, Function.identity(), completion);
    }

    private static <S, R extends S, T> Completion<S> expecting(
            Class<R> type, Function<R, T> map, Completion<T> completion) {
        return new Completion<>() {
            @Override
            public void success(S result) {
                if (type.isInstance(result)) {
                    completion.success(map.apply(type.cast(result)));
                } else {
                    completion.failure(unexpected(-1, result));
                }
            }

            @Override
            public void failure(ElastickvException failure) {
                completion.failure(failure);
            }
        };
    }

    /**
     * Returns the exception for a result of an unexpected type. Normally the only such result is {@code TooLarge}.
     * Other types can come only from a node that runs a different version.
     *
     * @param slot the slot to name in the message, or -1 for none
     */
    static ElastickvException unexpected(int slot, Object result) {
        if (result instanceof CommandResult.TooLarge || result instanceof QueryResult.TooLarge) {
            return ApiMapping.invalid("the result would be larger than " + CommandLimits.MAX_ANSWER_BYTES
                    + " bytes; request fewer keys or values at a time");
        }
        return new UnavailableException(
                (slot < 0 ? "" : "slot " + slot + ": ") + "the shard returned the unexpected result "
                        + result.getClass().getSimpleName());
    }

    static Map<ShardRoute, List<byte[]>> byShard(RouteTable table, List<byte[]> keys) {
        Map<ShardRoute, List<byte[]>> parts = new LinkedHashMap<>();
        for (byte[] key : keys) {
            parts.computeIfAbsent(table.ofSlot(KeySlot.of(key)), s -> new ArrayList<>())
                    .add(key);
        }
        return parts;
    }

    /**
     * Returns whether nodes of cluster version 1 understand the command, so that it may be sent before version 2 is
     * active. This method accepts only atomic batches with simple conditions, which version 1 uses to commit Redis
     * transactions.
     */
    public static boolean isOfFirstVersion(Command command) {
        return command instanceof Command.AtomicBatch batch
                && batch.requirements().stream()
                        .map(Command.Requirement::condition)
                        .allMatch(condition -> condition instanceof Precondition.Absent
                                || condition instanceof Precondition.VersionIs
                                || condition instanceof Precondition.Unchanged);
    }
}
