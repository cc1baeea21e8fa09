package io.elastickv.embedded.internal.lifecycle.placement;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.elastickv.api.ElastickvException;
import io.elastickv.api.OutcomeUnknownException;
import io.elastickv.api.ReadConsistency;
import io.elastickv.embedded.internal.command.Command;
import io.elastickv.embedded.internal.command.CommandResult;
import io.elastickv.embedded.internal.command.field.ExpiryChange;
import io.elastickv.embedded.internal.command.field.Precondition;
import io.elastickv.embedded.internal.command.field.StoredValue;
import io.elastickv.embedded.internal.command.query.Query;
import io.elastickv.embedded.internal.command.query.QueryResult;
import io.elastickv.embedded.internal.common.Environment;
import io.elastickv.embedded.internal.placement.catalog.Catalog;
import io.elastickv.embedded.internal.placement.catalog.CatalogDelta;
import io.elastickv.embedded.internal.placement.catalog.CatalogException;
import io.elastickv.embedded.internal.placement.catalog.CatalogKeys;
import io.elastickv.embedded.internal.placement.catalog.CatalogState;
import io.elastickv.embedded.internal.placement.catalog.CatalogStore;
import io.elastickv.embedded.internal.routing.Completion;
import io.elastickv.embedded.internal.routing.Router;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Stores the catalog (the cluster's metadata) as keys in a dedicated Raft group. The methods block, and are called on
 * the thread that executes placement operations.
 *
 * <p>Changes to the catalog use optimistic locking. One key holds the catalog's revision number, and every change
 * rewrites that key. A change is written as one atomic batch. The batch takes effect only if the revision has not
 * changed since the change was computed.
 */
public final class GroupCatalogStore implements CatalogStore {

    private static final long TIMEOUT_NANOS = 5_000_000_000L;
    private static final int MAX_RECORDS = 4_000_000;

    /** Provides access to the catalog's group. Every operation completes by its deadline. */
    public interface Group {

        /** Submits a command, which is applied at most once. */
        void write(Command command, long deadlineNanos, Completion<CommandResult> completion);

        /** Runs a linearizable query. */
        void read(Query query, long deadlineNanos, Completion<QueryResult> completion);
    }

    private final Group group;
    private final Environment environment;
    private final Supplier<CatalogState> published;

    public GroupCatalogStore(Group group, Environment environment) {
        this(group, environment, () -> CatalogState.EMPTY);
    }

    /**
     * Creates a store that never stays behind a state that the nodes know. An accepted loss can set the group back, and
     * the nodes would ignore the revisions that are then used again.
     */
    GroupCatalogStore(Group group, Environment environment, Supplier<CatalogState> published) {
        this.published = published;
        this.group = group;
        this.environment = environment;
    }

    /** Returns a {@link Group} that sends its operations through the node's router. */
    static Group by(Router router) {
        return new Group() {
            @Override
            public void write(Command command, long deadlineNanos, Completion<CommandResult> completion) {
                router.writeTo(Catalog.GROUP, command, deadlineNanos, completion);
            }

            @Override
            public void read(Query query, long deadlineNanos, Completion<QueryResult> completion) {
                router.readFrom(
                        Catalog.GROUP,
                        query,
                        ReadConsistency.linearizable(),
                        Router.ALWAYS_ADMITTED,
                        deadlineNanos,
                        completion);
            }
        };
    }

    @Override
    public CatalogState load(CatalogState known) throws CatalogException {
        CatalogState least = published.get();
        CatalogState stored = loadStored(known);
        return stored.revision() > 0 && stored.revision() < least.revision()
                ? commit(stored, least.since(stored))
                : stored;
    }

    private CatalogState loadStored(CatalogState known) throws CatalogException {
        long deadlineNanos = environment.nanoTime() + TIMEOUT_NANOS;
        byte[] revision = CatalogKeys.REVISION.getBytes(UTF_8);
        while (true) {
            StoredValue before = value(revision, deadlineNanos);
            byte[] knownRevision = known.revisionRecord();
            if (before != null && Arrays.equals(before.value(), knownRevision)) {
                return known;
            }
            QueryResult.Keys found =
                    read(new Query.SlotKeys(CatalogKeys.SLOT, MAX_RECORDS), QueryResult.Keys.class, deadlineNanos);
            QueryResult.Values values = read(new Query.GetMany(found.keys()), QueryResult.Values.class, deadlineNanos);
            StoredValue after = value(revision, deadlineNanos);
            if (before == null && after == null) {
                return CatalogState.EMPTY;
            }
            // The reads above are not atomic. However, every change of the catalog writes the revision key. If that key
            // has the same version before and after the reads, the catalog did not change in between.
            if (before != null && after != null && before.version() == after.version()) {
                return state(found.keys(), values.values());
            }
            if (environment.nanoTime() - deadlineNanos >= 0) {
                throw new CatalogException(
                        CatalogException.Kind.UNAVAILABLE, "the catalog changes faster than it can be read");
            }
        }
    }

    private static CatalogState state(List<byte[]> keys, List<@Nullable StoredValue> values) throws CatalogException {
        Map<String, byte[]> records = new HashMap<>();
        for (int i = 0; i < keys.size(); i++) {
            StoredValue value = values.get(i);
            if (value != null) {
                records.put(new String(keys.get(i), UTF_8), value.value());
            }
        }
        try {
            return CatalogState.of(records);
        } catch (IllegalArgumentException e) {
            throw new CatalogException(
                    CatalogException.Kind.UNAVAILABLE, "the catalog cannot be read: " + e.getMessage());
        }
    }

    private @Nullable StoredValue value(byte[] key, long deadlineNanos) throws CatalogException {
        return read(new Query.Get(key), QueryResult.Value.class, deadlineNanos).value();
    }

    @Override
    public CatalogState commit(CatalogState known, CatalogDelta delta) throws CatalogException {
        CatalogState next = known.apply(delta);
        byte[] knownRevision = known.revisionRecord();
        List<Command.Step> steps = new ArrayList<>();
        for (CatalogDelta.Entry entry : delta.entries()) {
            byte[] key = entry.key().getBytes(UTF_8);
            byte[] value = entry.value();
            steps.add(
                    value == null
                            ? new Command.Delete(key, Precondition.ALWAYS, false)
                            : new Command.Put(key, value, Precondition.ALWAYS, ExpiryChange.NEVER, false));
        }
        Command.Requirement asKnown = new Command.Requirement(
                CatalogKeys.REVISION.getBytes(UTF_8),
                knownRevision == null ? Precondition.ABSENT : new Precondition.ValueIs(knownRevision));
        CompletableFuture<CommandResult> future = new CompletableFuture<>();
        long deadlineNanos = environment.nanoTime() + TIMEOUT_NANOS;
        group.write(new Command.AtomicBatch(List.of(asKnown), steps), deadlineNanos, completing(future));
        CommandResult result = await(future, deadlineNanos);
        if (!(result instanceof CommandResult.BatchDone done)) {
            throw new CatalogException(
                    CatalogException.Kind.UNAVAILABLE,
                    "a change of the catalog returned an unexpected result: " + result);
        }
        if (!done.applied()) {
            throw new CatalogException(
                    CatalogException.Kind.CONFLICT,
                    "the catalog has been changed concurrently and is no longer at revision " + known.revision());
        }
        return next;
    }

    private <T extends QueryResult> T read(Query query, Class<T> type, long deadlineNanos) throws CatalogException {
        CompletableFuture<QueryResult> future = new CompletableFuture<>();
        group.read(query, deadlineNanos, completing(future));
        QueryResult result = await(future, deadlineNanos);
        if (!type.isInstance(result)) {
            throw new CatalogException(
                    CatalogException.Kind.UNAVAILABLE,
                    "a query of the catalog returned an unexpected result: " + result);
        }
        return type.cast(result);
    }

    private static <T> Completion<T> completing(CompletableFuture<T> future) {
        return new Completion<>() {
            @Override
            public void success(T result) {
                future.complete(result);
            }

            @Override
            public void failure(ElastickvException failure) {
                future.completeExceptionally(failure);
            }
        };
    }

    private <T> T await(CompletableFuture<T> future, long deadlineNanos) throws CatalogException {
        try {
            // The router completes every operation by its deadline. Waiting TIMEOUT_NANOS beyond the deadline is only a
            // safeguard.
            return environment.get(future, deadlineNanos - environment.nanoTime() + TIMEOUT_NANOS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new CatalogException(
                    CatalogException.Kind.UNKNOWN, "the thread was interrupted while waiting for the catalog");
        } catch (ExecutionException e) {
            Throwable cause = e.getCause();
            String why = cause == null ? e.toString() : String.valueOf(cause.getMessage());
            throw cause instanceof OutcomeUnknownException
                    ? new CatalogException(CatalogException.Kind.UNKNOWN, why)
                    : new CatalogException(CatalogException.Kind.UNAVAILABLE, why);
        } catch (TimeoutException e) {
            throw new CatalogException(CatalogException.Kind.UNKNOWN, "the catalog did not answer in time");
        }
    }
}
