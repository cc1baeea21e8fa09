package io.elastickv.embedded.internal.index;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.elastickv.api.MapIndex;
import io.elastickv.embedded.internal.client.Store;
import io.elastickv.embedded.internal.client.call.ApiMapping;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.common.Futures;
import io.elastickv.embedded.internal.common.RpcMethods;
import io.elastickv.embedded.internal.heap.HeapAccount;
import io.elastickv.embedded.internal.heap.HeapUse;
import io.elastickv.embedded.internal.index.IndexProtocol.Answer;
import io.elastickv.embedded.internal.index.IndexProtocol.IndexId;
import io.elastickv.embedded.internal.index.IndexProtocol.Request;
import io.elastickv.embedded.internal.index.IndexProtocol.Status;
import io.elastickv.embedded.internal.routing.Router;
import io.elastickv.embedded.internal.routing.leader.MemoryLimits;
import io.elastickv.embedded.internal.routing.leader.ShardEndpoint;
import io.elastickv.embedded.internal.transport.Responder;
import io.elastickv.embedded.internal.transport.Rpc;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.DoubleSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Keeps the indexes that the application has declared on a node, and answers other nodes' queries. Thread-safe. */
public final class NodeIndexes {

    private static final int MAX_INDEXES_PER_MAP = 32;
    private static final long REVIEW_NANOS = 1_000_000_000L;

    /** The assumed heap size of a waiting request, apart from its conditions. */
    private static final int REQUEST_BYTES = 4 << 10;

    /**
     * The parts of a node that indexes need.
     *
     * @param store completes its futures on the node's own threads
     * @param workers runs the application's functions, and never makes a task wait
     * @param readers runs the searches of other nodes
     * @param heapUse the used fraction of the heap that data may occupy
     */
    public record Host(
            String self,
            Router router,
            Rpc rpc,
            Store store,
            Executor workers,
            Executor readers,
            Supplier<List<ShardEndpoint>> replicas,
            DoubleSupplier heapUse) {}

    /** What a node keeps for each index. All indexes share the permits for asynchronous queries. */
    record Declared(
            NodeIndexes owner,
            Host host,
            IndexWorker worker,
            IndexScans scans,
            PeerFunctions peers,
            Semaphore asyncQueries) {}

    private final Host host;
    private final Map<IndexId, Declared> byId = new ConcurrentHashMap<>();
    private final Map<IndexId, Declared> byProof = new ConcurrentHashMap<>();
    private final List<Declared> all = new CopyOnWriteArrayList<>();
    private final AtomicLong freeBacklogBytes = new AtomicLong(IndexWorker.BACKLOG_BYTES);
    private final Semaphore asyncQueries = new Semaphore((int) (MemoryLimits.HERE.pendingBytes() >> 16));
    private final HeapAccount served = HeapAccount.open(HeapUse.REQUESTS, MemoryLimits.HERE.forwardedBytes() / 4);

    @GuardedBy("this")
    private boolean reviewing;

    public NodeIndexes(Host host) {
        this.host = host;
        host.rpc.register(RpcMethods.INDEX_QUERY, (from, payload, responder) -> serve(payload, responder));
    }

    /** Starts to maintain an index unless the node already does, and returns the query for all its entries. */
    public <T, K, V> MapIndex<K, V, T> declare(Store store, IndexDefinition<T, K, V> definition) {
        Declared known = byId.get(definition.id);
        if (known != null && !definition.agreesWith(known.worker.samples())) {
            throw ApiMapping.invalid(definition.id + ": This node already has the index with a function that gives"
                    + " other terms. Use another name, or another version with MapIndex.Extractor.versioned.");
        }
        return new StoreIndex<>(store, definition, known != null ? known : register(definition), Selection.ALL);
    }

    private synchronized Declared register(IndexDefinition<?, ?, ?> definition) {
        Declared known = byId.get(definition.id);
        if (known != null) {
            return known;
        }
        if (byId.keySet().stream()
                        .filter(id -> id.map().equals(definition.id.map()))
                        .count()
                >= MAX_INDEXES_PER_MAP) {
            throw ApiMapping.invalid(definition.id + ": The map already has " + MAX_INDEXES_PER_MAP
                    + " indexes on this node, counting each version of a function. Declare each index once,"
                    + " and drop unused indexes.");
        }
        Declared added = new Declared(
                this,
                host,
                new IndexWorker(definition, host, freeBacklogBytes),
                new IndexScans(definition, host),
                new PeerFunctions(definition),
                asyncQueries);
        byId.put(definition.id, added);
        IndexId shared = definition.sharedId();
        if (shared != null) {
            byProof.put(shared, added);
        }
        all.add(added);
        if (!reviewing) {
            reviewing = true;
            review();
        } else {
            added.worker.follow(replicas());
        }
        return added;
    }

    /** Stops maintaining an index. A later declaration with the same ID is not affected. */
    void drop(IndexId id, Declared index) {
        synchronized (this) {
            byId.remove(id, index);
            byProof.values().remove(index);
            all.remove(index);
        }
        index.worker.drop();
    }

    private List<ShardEndpoint> replicas() {
        return host.store.hasEnded() ? List.of() : host.replicas.get();
    }

    private void review() {
        boolean ended = host.store.hasEnded();
        try {
            List<ShardEndpoint> replicas = replicas();
            for (Declared index : all) {
                index.worker.review(replicas);
                index.scans.function.review();
            }
        } finally {
            if (!ended) {
                host.store.scheduler().after(REVIEW_NANOS, this::review);
            }
        }
    }

    /** Returns the index whose function is proven to have the given version, or null if there is none. */
    private @Nullable Declared sharedAs(IndexId id) {
        Declared index = byProof.get(id);
        return index == null || index.worker.definition.sharedId() == null ? null : index;
    }

    private void serve(ByteBuffer payload, Responder responder) {
        int bytes = REQUEST_BYTES + 4 * payload.remaining();
        Request request = Request.decode(payload);
        Answer refusal = Answer.of(request.shards().size(), Status.UNAVAILABLE);
        if (!served.tryAdd(bytes)) {
            responder.reply(ByteWriter.encode(refusal));
            return;
        }
        Declared index = sharedAs(request.index());
        Consumer<Answer> reply = answer -> {
            served.add(-bytes);
            boolean hasChanged = index != null && index.worker.definition.sharedId() == null;
            responder.reply(ByteWriter.encode(hasChanged ? refusal : answer));
        };
        Futures.consume(
                Futures.guarded(
                        () -> new NodeSearch(host, index == null ? null : index.worker, request, host.readers).start()),
                reply,
                failure -> reply.accept(refusal));
    }
}
