package io.elastickv.embedded.internal.routing;

import io.elastickv.api.KeySlot;
import io.elastickv.embedded.internal.codec.MalformedMessageException;
import io.elastickv.embedded.internal.command.Command;
import io.elastickv.embedded.internal.command.CommandCodec;
import io.elastickv.embedded.internal.command.CommandResult;
import io.elastickv.embedded.internal.command.ResultCodec;
import io.elastickv.embedded.internal.command.field.Blocker;
import io.elastickv.embedded.internal.command.query.Query;
import io.elastickv.embedded.internal.command.query.QueryCodec;
import io.elastickv.embedded.internal.command.query.QueryResult;
import io.elastickv.embedded.internal.common.RpcMethods;
import io.elastickv.embedded.internal.heap.HeapAccount;
import io.elastickv.embedded.internal.heap.HeapUse;
import io.elastickv.embedded.internal.raft.contract.ProposalCallback;
import io.elastickv.embedded.internal.routing.RouterProtocol.Owner;
import io.elastickv.embedded.internal.routing.RouterProtocol.Request;
import io.elastickv.embedded.internal.routing.RouterProtocol.Status;
import io.elastickv.embedded.internal.routing.leader.ShardEndpoint;
import io.elastickv.embedded.internal.transport.Responder;
import io.elastickv.embedded.internal.transport.Rpc;
import io.elastickv.embedded.internal.transport.RpcCallback;
import io.elastickv.embedded.internal.transport.RpcFailure;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Serves the operations that other nodes forward to this node. Also relays the commands of nodes that cannot reach the
 * leader, because a network can fail between just two nodes.
 */
final class RouterServer {

    private static final Logger LOG = LoggerFactory.getLogger(RouterServer.class);

    /** Equal to the attempt timeout of {@link ShardClient}. */
    private static final long RELAY_TIMEOUT_NANOS = 2_000_000_000L;

    /** An answer gets only a part of the free heap, because it is copied three times and shards answer in parallel. */
    private static final int ANSWER_DIVISOR = 8;

    private final String self;
    private final Router router;
    private final Rpc rpc;
    private final AtomicBoolean registered = new AtomicBoolean();
    /** Bounds the memory of the commands that are being served. */
    private final HeapAccount servingBytes;
    /**
     * Limits the memory of the commands that wait for locks. The limit is separate, so that waiting commands cannot
     * crowd out the commands that would release the locks.
     */
    private final HeapAccount waitingBytes;

    RouterServer(String self, Router router, Rpc rpc, long maxBytes) {
        this.self = self;
        this.router = router;
        this.rpc = rpc;
        this.servingBytes = HeapAccount.open(HeapUse.REQUESTS, maxBytes);
        this.waitingBytes = HeapAccount.open(HeapUse.REQUESTS, maxBytes);
    }

    /** Starts serving requests. Idempotent. */
    void register() {
        if (registered.getAndSet(true)) {
            return;
        }
        rpc.register(RpcMethods.WRITE, this::write);
        rpc.register(RpcMethods.READ, this::read);
        rpc.register(
                RpcMethods.WAIT_CAUSE,
                (from, payload, responder) -> WaitProbe.serve(
                        payload.remaining() < Integer.BYTES ? null : router.client(payload.getInt()), responder));
    }

    private void write(String from, ByteBuffer payload, Responder responder) {
        int bytes = payload.remaining();
        if (!servingBytes.tryAdd(bytes)) {
            // Refuse the command before it is copied, because there may be no memory for a copy.
            ShardClient client = router.client(RouterProtocol.shardOf(payload));
            responder.reply(
                    client == null
                            ? RouterProtocol.response(Status.OVERLOADED, 0, null, RouterProtocol.NO_BODY)
                            : refusal(Status.OVERLOADED, client.route(), null));
            return;
        }
        Served served = new Served(responder, bytes);
        try {
            serveWrite(from, payload, served);
        } catch (RuntimeException | Error e) {
            served.ended();
            throw e;
        }
    }

    /** Releases a command's memory reservation when the command is answered. */
    private final class Served implements Responder {

        private final Responder responder;
        private final int bytes;
        private final AtomicBoolean ended = new AtomicBoolean();
        private HeapAccount bound = servingBytes;

        Served(Responder responder, int bytes) {
            this.responder = responder;
            this.bytes = bytes;
        }

        void ended() {
            if (ended.compareAndSet(false, true)) {
                bound.add(-bytes);
            }
        }

        /**
         * Moves the command's memory reservation to the limit for waiting commands, and returns whether the command
         * fits. Must be called at most once.
         */
        boolean startWaiting() {
            if (!waitingBytes.tryAdd(bytes)) {
                return false;
            }
            servingBytes.add(-bytes);
            bound = waitingBytes;
            return true;
        }

        @Override
        public void reply(byte[]... parts) {
            ended();
            responder.reply(parts);
        }
    }

    private void serveWrite(String from, ByteBuffer payload, Served responder) {
        Request request = decode(from, payload, responder);
        ShardClient client = request == null ? null : clientFor(request, responder);
        if (request == null || client == null) {
            return;
        }
        Command command;
        try {
            // An entry that cannot be decoded, such as a command of a newer version, would stop every replica.
            command = CommandCodec.decode(request.body()).command();
        } catch (MalformedMessageException e) {
            malformed(from, responder, e);
            return;
        }
        ShardRoute route = client.route();
        client.loop().execute(() -> {
            try {
                if (!relay(from, request, route, responder)) {
                    propose(from, request, command, client, responder);
                }
            } catch (RuntimeException | Error e) {
                responder.ended();
                throw e;
            }
        });
    }

    private void propose(String from, Request request, Command command, ShardClient client, Served responder) {
        ShardRoute route = client.route();
        ShardEndpoint endpoint = client.local();
        if (endpoint == null) {
            notHere(request, route, responder);
            return;
        }
        if ((request.flags() & RouterProtocol.FLAG_RELEASE) != 0) {
            endpoint.group().releaseTo(from);
        }
        endpoint.write(request.body(), command, request.terms(), new ShardEndpoint.WriteReply() {
            @Override
            public boolean reserveMemory() {
                return responder.startWaiting();
            }

            @Override
            public void stillWaiting(long ticket) {
                responder.reply(RouterProtocol.waiting(ticket));
            }

            @Override
            public void conflicted(Blocker blocker) {
                responder.reply(RouterProtocol.conflict(blocker));
            }

            @Override
            public void applied(Object result) {
                responder.ended(); // Release first, because encoding the answer may run out of memory.
                if (result instanceof CommandResult.WrongShard && request.slot() != RouterProtocol.NO_SLOT) {
                    responder.reply(wrongShard(List.of(request.slot())));
                    return;
                }
                // The response need not name the leader. The client has reached the right node, because only a leader
                // can have proposed the command.
                responder.reply(
                        RouterProtocol.response(Status.OK, 0, null, ResultCodec.encode((CommandResult) result)));
            }

            @Override
            public void notProposed(Refusal reason, @Nullable String leaderHint) {
                responder.ended();
                responder.reply(refusal(Status.of(reason), route, leaderHint));
            }

            @Override
            public void unknown() {
                responder.ended();
                responder.reply(refusal(Status.UNKNOWN, route, null));
            }
        });
    }

    /**
     * Relays the command to the leader if the client has asked for that, and returns whether the command was relayed.
     */
    private boolean relay(String from, Request request, ShardRoute route, Served responder) {
        String leader = route.leader();
        if ((request.flags() & RouterProtocol.FLAG_RELAY) == 0
                || leader == null
                || leader.equals(self)
                || leader.equals(from)
                || !rpc.reaches(leader)) {
            return false;
        }
        // The relay flag is dropped, so that a command is relayed at most once.
        byte[] command = RouterProtocol.request(request.shard(), request.slot(), 0, request.terms(), request.body());
        rpc.call(leader, RpcMethods.WRITE, command, RELAY_TIMEOUT_NANOS, new RpcCallback() {
            @Override
            public void success(ByteBuffer answer) {
                responder.ended();
                byte[] copy = new byte[answer.remaining()];
                answer.get(copy);
                responder.reply(copy);
            }

            @Override
            public void failure(RpcFailure failure) {
                responder.ended();
                responder.reply(refusal(
                        switch (failure) {
                            case NO_ANSWER -> Status.UNKNOWN;
                            case NO_ROOM -> Status.OVERLOADED;
                            case NOT_SENT -> Status.NOT_LEADER;
                        },
                        route,
                        null));
            }
        });
        return true;
    }

    /**
     * Lets a read of several slots fail if its answer would not fit into the heap. The caller then divides the keys.
     * The keys of one slot must be read together.
     */
    private Query bounded(Query query) {
        if (!(query instanceof Query.GetMany many) || many.keys().isEmpty()) {
            return query;
        }
        int slot = KeySlot.of(many.keys().getFirst());
        return many.keys().stream().allMatch(key -> KeySlot.of(key) == slot)
                ? query
                : new Query.GetMany(many.keys(), servingBytes.utmostBytes() / ANSWER_DIVISOR);
    }

    private void read(String from, ByteBuffer payload, Responder responder) {
        Request request = decode(from, payload, responder);
        ShardClient client = request == null ? null : clientFor(request, responder);
        if (request == null || client == null) {
            return;
        }
        Query query;
        try {
            query = bounded(QueryCodec.decode(request.body()));
        } catch (RuntimeException e) {
            malformed(from, responder, e);
            return;
        }
        ShardRoute route = client.route();
        ShardEndpoint.ReadReply reply = new ShardEndpoint.ReadReply() {
            @Override
            public BooleanSupplier beginSlowRead() {
                // The client repeats the query after the timeout of its attempt.
                long endNanos = router.scheduler().nanoTime() + ShardClient.ATTEMPT_TIMEOUT_NANOS;
                return () -> router.scheduler().nanoTime() - endNanos < 0;
            }

            @Override
            public void stillWaiting(long ticket) {
                responder.reply(RouterProtocol.waiting(ticket));
            }

            @Override
            public void answered(QueryResult result) {
                if (result instanceof QueryResult.WrongShard) {
                    if (query instanceof Query.GetMany many) {
                        responder.reply(
                                wrongShard(many.keys().stream().map(KeySlot::of).toList()));
                        return;
                    }
                    if (request.slot() != RouterProtocol.NO_SLOT) {
                        responder.reply(wrongShard(List.of(request.slot())));
                        return;
                    }
                }
                responder.reply(RouterProtocol.response(Status.OK, 0, null, QueryCodec.encode(result)));
            }

            @Override
            public void refused(ProposalCallback.Refusal reason, @Nullable String leaderHint) {
                responder.reply(refusal(Status.of(reason), route, leaderHint));
            }
        };
        client.loop().execute(() -> {
            ShardEndpoint endpoint = client.local();
            if (endpoint == null) {
                notHere(request, route, responder);
            } else if ((request.flags() & RouterProtocol.FLAG_LOCAL) != 0) {
                endpoint.queryLocally(query, reply);
            } else {
                endpoint.query(query, true, request.terms(), reply);
            }
        });
    }

    /** Encodes a response that names the owners of the slots, for a client whose route table is older. */
    private byte[] wrongShard(List<Integer> slots) {
        return RouterProtocol.response(Status.WRONG_SHARD, 0, null, RouterProtocol.claims(owners(slots)));
    }

    private void notHere(Request request, @Nullable ShardRoute route, Responder responder) {
        List<Owner> owners = request.slot() == RouterProtocol.NO_SLOT ? List.of() : owners(List.of(request.slot()));
        responder.reply(RouterProtocol.response(
                Status.NOT_HERE,
                route == null ? 0 : route.term(),
                route == null ? null : route.leader(),
                RouterProtocol.claims(owners)));
    }

    private List<Owner> owners(List<Integer> slots) {
        RouteTable table = router.table();
        return table == null
                ? List.of()
                : slots.stream()
                        .map(table::runOf)
                        .distinct()
                        .map(RouterServer::ownerOf)
                        .toList();
    }

    private static Owner ownerOf(RouteTable.Run run) {
        return new Owner(run.claim(), run.owner().term(), run.owner().leader());
    }

    private static byte[] refusal(Status status, ShardRoute route, @Nullable String leaderHint) {
        String leader = leaderHint != null ? leaderHint : route.leader();
        return RouterProtocol.response(status, route.term(), leader, RouterProtocol.NO_BODY);
    }

    private @Nullable Request decode(String from, ByteBuffer payload, Responder responder) {
        try {
            return RouterProtocol.decodeRequest(payload);
        } catch (IllegalArgumentException e) {
            malformed(from, responder, e);
            return null;
        }
    }

    private void malformed(String from, Responder responder, RuntimeException e) {
        LOG.warn("node {}: cannot decode a request from node {}: {}", self, from, e.getMessage());
        responder.reply(RouterProtocol.response(Status.MALFORMED, 0, null, RouterProtocol.NO_BODY));
    }

    private @Nullable ShardClient clientFor(Request request, Responder responder) {
        ShardClient client = router.client(request.shard());
        if (client == null) {
            notHere(request, null, responder);
        }
        return client;
    }
}
