package io.elastickv.embedded.internal.lifecycle.membership;

import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.common.RpcMethods;
import io.elastickv.embedded.internal.placement.catalog.CatalogDelta;
import io.elastickv.embedded.internal.placement.catalog.CatalogState;
import io.elastickv.embedded.internal.transport.Rpc;
import io.elastickv.embedded.internal.transport.RpcMethod;
import io.elastickv.embedded.internal.transport.RpcSender;
import java.io.UncheckedIOException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Holds this node's copy of the catalog, which is the cluster's metadata. One Raft group stores the catalog, but every
 * node has a copy. Even nodes without a replica of that group, and nodes that store no data, have a copy.
 *
 * <p>Each change to the catalog (the cluster's metadata) creates a numbered revision. Nodes gossip their revision
 * numbers, and a node with an older revision fetches the missing changes. A revision is published only after Raft has
 * committed it. One node's copy can therefore be older than another node's copy, but can never contradict it.
 * Thread-safe.
 *
 * <pre>
 * since:    revision i64
 * response: a {@link CatalogDelta} from that revision, or from revision 0 if that revision is too old;
 *           empty if there is no newer revision
 * </pre>
 */
public final class CatalogMirror {

    /**
     * Receives catalog changes. Calls are never concurrent. A listener that cannot write a file receives the change
     * again, merged with any later changes.
     */
    public interface Listener {
        void changed(CatalogState before, CatalogState after);
    }

    /** A listener, and the state from which its next notification starts. */
    private static final class Subscription {
        final Listener listener;
        CatalogState notified = CatalogState.EMPTY;

        Subscription(Listener listener) {
            this.listener = listener;
        }

        void notifyOf(CatalogState after) {
            CatalogState before = notified;
            if (after.revision() > before.revision()) {
                notified = after;
                try {
                    listener.changed(before, after);
                } catch (UncheckedIOException e) {
                    notified = before;
                    throw e;
                }
            }
        }
    }

    private static final Logger LOG = LoggerFactory.getLogger(CatalogMirror.class);
    private static final RpcMethod<byte[]> CHANGES = RpcMethod.raw(RpcMethods.CATALOG_CHANGES, 2_000_000_000L);
    private static final int REMEMBERED = 64;
    private static final byte[] NOTHING = {};

    private final String self;
    private final RpcSender<String> questions;
    private final Executor notifying;
    private final List<Subscription> subscriptions = new CopyOnWriteArrayList<>();
    private final Deque<CatalogState> former = new ArrayDeque<>();
    private final Set<String> asking = ConcurrentHashMap.newKeySet();
    private volatile CatalogState state = CatalogState.EMPTY;
    private volatile CatalogState followed = CatalogState.EMPTY;

    /**
     * Creates an empty copy and registers its RPC handler.
     *
     * @param notifying the executor for the listeners, which must run its tasks sequentially
     */
    public CatalogMirror(String self, Rpc rpc, Executor notifying) {
        this(self, notifying, rpc);
        rpc.register(
                RpcMethods.CATALOG_CHANGES, (from, payload, responder) -> responder.reply(since(payload.getLong())));
    }

    /**
     * Creates an empty copy of the catalog that requests changes from other nodes through {@code questions}. Registers
     * no RPC handler.
     */
    CatalogMirror(String self, Executor notifying, RpcSender<String> questions) {
        this.self = self;
        this.questions = questions;
        this.notifying = notifying;
    }

    /** Adds a listener. The listener is notified of the current state asynchronously, unless the copy is empty. */
    public void onChange(Listener listener) {
        subscriptions.add(new Subscription(listener));
        notifying.execute(this::notifyListeners);
    }

    /** Returns the newest known state. */
    public CatalogState state() {
        return state;
    }

    /** Returns the newest state that all listeners have processed. It is never newer than {@link #state}. */
    public CatalogState followed() {
        return followed;
    }

    /**
     * Replaces this node's copy of the catalog with the committed state {@code later}, if that state is newer. Returns
     * whether the copy changed.
     */
    public boolean adopt(CatalogState later) {
        synchronized (this) {
            if (later.revision() <= state.revision()) {
                return false;
            }
            former.addLast(state);
            if (former.size() > REMEMBERED) {
                former.removeFirst();
            }
            state = later;
        }
        notifying.execute(this::notifyListeners);
        return true;
    }

    /**
     * Tells the listeners of the changes that they have not processed. To repeat a notification that has failed on a
     * full disk, call this method periodically on the executor of the listeners.
     */
    public void notifyListeners() {
        CatalogState after = state;
        try {
            subscriptions.forEach(subscription -> subscription.notifyOf(after));
        } finally {
            followed = after;
        }
    }

    private byte[] since(long revision) {
        CatalogState present;
        CatalogState older = null;
        synchronized (this) {
            present = state;
            for (CatalogState one : former) {
                if (one.revision() == revision) {
                    older = one;
                }
            }
        }
        if (present.revision() <= revision) {
            return NOTHING;
        }
        return present.since(older == null ? CatalogState.EMPTY : older).encode();
    }

    /**
     * Handles the catalog revision that {@code node} has reported. If the revision is newer than the local copy,
     * fetches the changes from that node.
     */
    void heard(String node, long revision) {
        CatalogState present = state;
        if (revision <= present.revision() || node.equals(self) || !asking.add(node)) {
            return;
        }
        byte[] request = ByteWriter.encode(out -> out.putLong(present.revision()));
        // After a failure, the next gossip message triggers a retry.
        CHANGES.call(questions, node, request, reply -> {
            asking.remove(node);
            reply.answer().ifPresent(bytes -> apply(node, present, bytes));
        });
    }

    private void apply(String node, CatalogState present, byte[] bytes) {
        try {
            if (bytes.length > 0) {
                CatalogDelta delta = CatalogDelta.decode(bytes);
                adopt((delta.from() == 0 ? CatalogState.EMPTY : present).apply(delta));
            }
        } catch (IllegalArgumentException e) {
            LOG.warn("node {}: the catalog of node {} cannot be read: {}", self, node, e.getMessage());
        }
    }
}
