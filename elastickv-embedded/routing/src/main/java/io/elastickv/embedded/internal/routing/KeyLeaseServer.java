package io.elastickv.embedded.internal.routing;

import io.elastickv.api.KeySlot;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.codec.Writable;
import io.elastickv.embedded.internal.command.query.Query;
import io.elastickv.embedded.internal.command.query.QueryResult;
import io.elastickv.embedded.internal.common.RpcMethods;
import io.elastickv.embedded.internal.heap.HeapAccount;
import io.elastickv.embedded.internal.heap.HeapUse;
import io.elastickv.embedded.internal.raft.KeyGrants;
import io.elastickv.embedded.internal.raft.LeaseKeeper;
import io.elastickv.embedded.internal.routing.KeyLeaseProtocol.Fetch;
import io.elastickv.embedded.internal.routing.KeyLeaseProtocol.Fetched;
import io.elastickv.embedded.internal.routing.KeyLeaseProtocol.Invalidation;
import io.elastickv.embedded.internal.routing.KeyLeaseProtocol.Request;
import io.elastickv.embedded.internal.routing.leader.ShardEndpoint;
import io.elastickv.embedded.internal.shard.ChangedParts;
import io.elastickv.embedded.internal.transport.Responder;
import io.elastickv.embedded.internal.transport.Rpc;
import io.elastickv.embedded.internal.transport.RpcCallback;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Passes other nodes' requests for key leases to this node's replicas (ADR 0097). Thread-safe. */
final class KeyLeaseServer {
    /** The heap that a replica needs to remember that one holder reads one part. */
    private static final int PART_BYTES = 160;

    /** How long answers report a lack of memory. Every holder sends at least one request in this time. */
    private static final long SHORTAGE_NANOS = 1_200_000_000L;

    private static final int NOTICE_ATTEMPTS = 4;
    private static final long RESEND_NANOS = 20_000_000L;

    private final Router router;
    private final Rpc rpc;
    private final int maxValueBytes;
    private final HeapAccount bytes;
    private final SlowHolders slowHolders;
    private volatile long shortUntilNanos;

    KeyLeaseServer(Router router, Rpc rpc, long maxBytes) {
        this.router = router;
        this.rpc = rpc;
        this.slowHolders = new SlowHolders(router.scheduler()::nanoTime);
        this.shortUntilNanos = router.scheduler().nanoTime();
        this.maxValueBytes = KeyLeases.maxValueBytes(maxBytes);
        this.bytes = HeapAccount.open(HeapUse.CACHES, maxBytes);
    }

    long bytes() {
        return bytes.bytes();
    }

    void handle(String from, ByteBuffer payload, Responder responder) {
        Request request = Request.decode(payload);
        ShardEndpoint replica = router.endpoint(request.shard());
        LeaseKeeper leases = replica == null ? null : replica.group().leases();
        if (replica == null || leases == null || from.isEmpty()) {
            responder.reply(KeyLeaseProtocol.REFUSED);
        } else {
            KeyGrants.Id id = new KeyGrants.Id(from, request.number());
            Call call = new Call(replica, leases.keys(), id, responder);
            replica.group().loop().executeUnlessEnded(() -> call.run(request.action()));
        }
    }

    /** One request, which runs on the replica's event loop. */
    private final class Call {
        private final ShardEndpoint replica;
        private final KeyGrants grants;
        private final KeyGrants.Id id;
        private final Responder responder;

        Call(ShardEndpoint replica, KeyGrants grants, KeyGrants.Id id, Responder responder) {
            this.replica = replica;
            this.grants = grants;
            this.id = id;
            this.responder = responder;
        }

        void run(KeyLeaseProtocol.Action action) {
            ShardHolders holders = new ShardHolders(replica.group().groupId());
            if (action instanceof KeyLeaseProtocol.Return) {
                grants.takeBack(id);
                responder.reply(KeyLeaseProtocol.ACCEPTED);
            } else if (!router.gate().isOpen() || router.isHeld() || slowHolders.isBanned(id.node())) {
                reply(null);
            } else if (action instanceof KeyLeaseProtocol.Open open) {
                KeyGrants.Electorate electorate = grants.grantAsLeader(id, open.epoch(), holders);
                reply(
                        electorate == null
                                ? null
                                : new KeyLeaseProtocol.Opened(replica.group().clockMillis(), electorate));
            } else if (action instanceof KeyLeaseProtocol.Support support) {
                boolean given = grants.grantAsFollower(id, support.epoch(), holders, support.member(), support.term());
                responder.reply(given ? KeyLeaseProtocol.ACCEPTED : KeyLeaseProtocol.REFUSED);
            } else {
                fetch((Fetch) action);
            }
        }

        private void reply(@Nullable Writable answer) {
            responder.reply(answer == null ? KeyLeaseProtocol.REFUSED : ByteWriter.encode(answer));
        }

        private void fetch(Fetch fetch) {
            KeyGrants.Grant grant = grants.find(id);
            if (grant == null) {
                reply(null);
                return;
            }
            grant.moveHorizon(fetch.horizonMillis());
            grant.forget(fetch.dropped());
            List<byte[]> covered = fetch.keys().stream()
                    .takeWhile(key -> grant.cover(ChangedParts.partOf(key))
                            && grant.cover(ChangedParts.allKeysOf(KeySlot.of(key))))
                    .toList();
            if (covered.isEmpty()) {
                reply(read(fetch, covered));
            } else {
                grants.afterAppendedEntries(grant, () -> reply(grants.find(id) == null ? null : read(fetch, covered)));
            }
        }

        private Fetched read(Fetch fetch, List<byte[]> keys) {
            List<Optional<QueryResult.Value>> values = new ArrayList<>();
            long limit = Math.min(fetch.maxBytes(), maxValueBytes);
            for (long left = limit; left > 0 && values.size() < keys.size(); ) {
                // The result is not a Value if the key expires by the horizon, is locked or is in another shard.
                QueryResult result = replica.leaseReader()
                        .queryCached(new Query.Get(keys.get(values.size())), fetch.horizonMillis());
                QueryResult.Value found = result instanceof QueryResult.Value value ? value : null;
                int length = found == null || found.value() == null
                        ? 0
                        : found.value().value().length;
                values.add(length > limit ? Optional.empty() : Optional.ofNullable(found));
                left -= length;
            }
            return new Fetched(
                    replica.group().clockMillis(), router.scheduler().nanoTime() - shortUntilNanos < 0, values);
        }
    }

    private final class ShardHolders implements KeyGrants.Host {
        private final int shard;

        ShardHolders(int shard) {
            this.shard = shard;
        }

        @Override
        public void invalidate(KeyGrants.Id lease, List<Integer> parts, Runnable confirmed) {
            send(lease.node(), ByteWriter.encode(new Invalidation(shard, lease.number(), parts)), confirmed, 1);
        }

        /** If all attempts fail, the replica waits for the end of the node lease. */
        private void send(String holder, byte[] notice, Runnable confirmed, int attempt) {
            rpc.call(
                    holder,
                    RpcMethods.KEY_INVALIDATION,
                    notice,
                    KeyLeaseProtocol.TIMEOUT_NANOS,
                    RpcCallback.of(
                            answer -> {
                                if (answer.hasRemaining()) {
                                    confirmed.run();
                                }
                            },
                            failure -> {
                                if (attempt < NOTICE_ATTEMPTS) {
                                    router.scheduler()
                                            .after(RESEND_NANOS, () -> send(holder, notice, confirmed, attempt + 1));
                                }
                            }));
        }

        @Override
        public void noteDelay(String holder, long nanos) {
            slowHolders.noteDelay(holder, nanos);
        }

        @Override
        public boolean reserve() {
            boolean fits = bytes.tryAdd(PART_BYTES);
            if (!fits) {
                shortUntilNanos = router.scheduler().nanoTime() + SHORTAGE_NANOS;
            }
            return fits;
        }

        @Override
        public void release() {
            bytes.add(-PART_BYTES);
        }
    }
}
