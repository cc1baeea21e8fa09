package io.elastickv.embedded.internal.routing;

import io.elastickv.embedded.internal.codec.MalformedMessageException;
import io.elastickv.embedded.internal.command.CommandResult;
import io.elastickv.embedded.internal.command.ResultCodec;
import io.elastickv.embedded.internal.command.field.Blocker;
import io.elastickv.embedded.internal.command.query.QueryCodec;
import io.elastickv.embedded.internal.command.query.QueryResult;
import io.elastickv.embedded.internal.common.GroupName;
import io.elastickv.embedded.internal.common.RpcMethods;
import io.elastickv.embedded.internal.raft.EventLoop;
import io.elastickv.embedded.internal.raft.contract.ProposalCallback;
import io.elastickv.embedded.internal.routing.RouterProtocol.Response;
import io.elastickv.embedded.internal.routing.RouterProtocol.Status;
import io.elastickv.embedded.internal.routing.leader.ShardEndpoint;
import io.elastickv.embedded.internal.routing.leader.WaitTerms;
import io.elastickv.embedded.internal.shared.WaitCause;
import io.elastickv.embedded.internal.transport.Rpc;
import io.elastickv.embedded.internal.transport.RpcCallback;
import io.elastickv.embedded.internal.transport.RpcFailure;
import java.nio.ByteBuffer;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends one attempt of an operation to a local or remote replica, and interprets the answer. Must be used on the event
 * loop of the shard's client.
 */
final class Attempts {

    private static final Logger LOG = LoggerFactory.getLogger(Attempts.class);

    private final String self;
    private final ShardRoute route;
    private final EventLoop loop;
    private final Rpc rpc;
    private final Routes routes;
    private final AnswerHandler outcomes;
    private final ReplicaChooser replicas;
    private final LocalResults localResults;
    private final AnswerDelay delay = new AnswerDelay();
    private volatile @Nullable ShardEndpoint local;

    Attempts(
            String self,
            ShardRoute route,
            EventLoop loop,
            Rpc rpc,
            Routes routes,
            AnswerHandler outcomes,
            Admission admission,
            @Nullable ShardEndpoint local) {
        this.self = self;
        this.route = route;
        this.loop = loop;
        this.rpc = rpc;
        this.routes = routes;
        this.outcomes = outcomes;
        this.localResults = new LocalResults(loop, admission, outcomes);
        this.replicas = new ReplicaChooser(self, route, rpc);
        this.local = local;
    }

    /** Returns the endpoint of the local replica, or null. May be called from any thread. */
    @Nullable
    ShardEndpoint local() {
        return local;
    }

    void local(@Nullable ShardEndpoint endpoint) {
        local = endpoint;
    }

    /** Returns the node that was tried last, for error messages. */
    String lastAsked() {
        return replicas.lastAsked();
    }

    /**
     * Sends a command toward the shard's leader:
     *
     * <ul>
     *   <li>If the local replica may be the leader, the command goes to the local replica.
     *   <li>Otherwise the command goes to the leader.
     *   <li>If the leader is unreachable, the command goes to another replica, which relays the command.
     * </ul>
     */
    void write(ShardOperation.Write write, byte[] envelope, long timeoutNanos) {
        int attempt = write.currentAttempt;
        long sentNanos = write.attemptStartNanos;
        ShardEndpoint endpoint = local;
        String leader = route.leader();
        write.asked = null;
        boolean maybeHere = leader == null ? !bypassesLocalReplica(write) : leader.equals(self);
        if (endpoint != null && maybeHere) {
            endpoint.write(envelope, write.command, termsOf(write, true), new ShardEndpoint.WriteReply() {
                @Override
                public boolean reserveMemory() {
                    // Admission control has already counted the commands of this node.
                    return true;
                }

                @Override
                public void stillWaiting(long ticket) {
                    outcomes.onStillWaiting(write, attempt, ticket);
                }

                @Override
                public void conflicted(Blocker blocker) {
                    outcomes.onConflict(write, attempt, blocker);
                }

                @Override
                public void applied(Object result) {
                    delay.answered(sentNanos, loop.nowNanos());
                    outcomes.onWriteAnswer(write, attempt, Status.OK, null, (CommandResult) result);
                }

                @Override
                public void notProposed(Refusal reason, @Nullable String leaderHint) {
                    outcomes.onWriteAnswer(write, attempt, Status.of(reason), leaderHint, null);
                }

                @Override
                public void unknown() {
                    outcomes.onWriteAnswer(write, attempt, Status.UNKNOWN, null, null);
                }
            });
            return;
        }
        if (endpoint != null) {
            endpoint.group().wake();
        }
        String target = replicas.leaderOrNext(leader, write);
        // If this node knows the leader but cannot reach it, the target is another replica, which is asked to relay the
        // command. If this node does not know the leader, do not ask for relaying. A target that is not the leader then
        // refuses the command and names the leader, so that later commands can go there directly.
        boolean relayed = leader != null && !target.equals(leader);
        write.asked = relayed ? null : target;
        boolean early = endpoint != null && !relayed && localResults.expect(write, endpoint);
        int flags = (relayed ? RouterProtocol.FLAG_RELAY : 0) | (early ? RouterProtocol.FLAG_RELEASE : 0);
        byte[] request = RouterProtocol.request(route.id(), slotOf(write), flags, termsOf(write, false), envelope);
        rpc.call(target, RpcMethods.WRITE, request, timeoutNanos, new Answer(write, target) {
            @Override
            void onResponse(Response response) {
                if (response.status() == Status.CONFLICT) {
                    outcomes.onConflict(write, attempt, RouterProtocol.decodeBlocker(response.body()));
                    return;
                }
                CommandResult result = response.status() == Status.OK ? ResultCodec.decode(response.body()) : null;
                outcomes.onWriteAnswer(write, attempt, response.status(), response.leader(), result);
            }

            @Override
            void onFailure(RpcFailure failure) {
                localResults.forget(write);
                failed(write, attempt, problem(target, failure));
                Status status = failure == RpcFailure.NO_ANSWER ? Status.UNKNOWN : statusOf(failure);
                outcomes.onWriteAnswer(write, attempt, status, null, null);
            }
        });
    }

    /**
     * Sends a query to the local replica if possible, and otherwise to another replica. There are two special cases.
     * Reads of a hot key are spread over the replicas (see {@link ShardRoute#relieved()}). A query that needs the
     * leader's table of locks goes to the leader.
     */
    void read(ShardOperation.Read read, long timeoutNanos) {
        int attempt = read.currentAttempt;
        ShardEndpoint endpoint = local;
        boolean serves = endpoint != null
                && !endpoint.group().status().failed()
                && !endpoint.group().status().stateLost(); // The replica is waiting for a snapshot.
        String reader = read.atLeader
                ? replicas.reachableLeader()
                : read.attemptsHere == 1 ? replicas.preferredReader(read) : null;
        read.asked = null;
        boolean here = reader == null ? read.anyStaleness() || !bypassesLocalReplica(read) : reader.equals(self);
        if (endpoint != null && serves && here) {
            if (read.runningAt == endpoint) {
                return; // The result of the earlier attempt will be accepted, and a second run would only delay it.
            }
            ShardEndpoint.ReadReply reply = new ShardEndpoint.ReadReply() {
                @Override
                public BooleanSupplier beginSlowRead() {
                    read.runningAt = endpoint;
                    return () -> !read.done;
                }

                @Override
                public void stillWaiting(long ticket) {
                    read.runningAt = null;
                    outcomes.onStillWaiting(read, attempt, ticket);
                }

                @Override
                public void answered(QueryResult result) {
                    ended(Status.OK, null, result);
                }

                @Override
                public void refused(ProposalCallback.Refusal reason, @Nullable String leaderHint) {
                    ended(Status.of(reason), leaderHint, null);
                }

                private void ended(Status status, @Nullable String hint, @Nullable QueryResult result) {
                    onLoop(() -> {
                        read.runningAt = null;
                        outcomes.onReadAnswer(read, attempt, status, hint, result);
                    });
                }
            };
            if (freshEnough(read, endpoint)) {
                endpoint.queryLocally(read.query, reply);
            } else {
                // Only ReadIndex makes the replica fresh enough for the next reads with bounded staleness.
                endpoint.query(read.query, read.maxStalenessNanos == 0, termsOf(read, true), reply);
            }
            return;
        }
        String leader = route.leader();
        String target;
        if (reader != null && !reader.equals(self)) {
            target = reader;
            read.asked = read.atLeader ? target : null;
        } else {
            target = replicas.leaderOrNext(leader, read);
            read.asked = target;
        }
        byte[] request = RouterProtocol.request(
                route.id(),
                slotOf(read),
                read.anyStaleness() ? RouterProtocol.FLAG_LOCAL : 0,
                termsOf(read, false),
                QueryCodec.encode(read.query));
        rpc.call(target, RpcMethods.READ, request, timeoutNanos, new Answer(read, target) {
            @Override
            void onResponse(Response response) {
                QueryResult result = response.status() == Status.OK ? QueryCodec.decodeResult(response.body()) : null;
                outcomes.onReadAnswer(read, attempt, response.status(), response.leader(), result);
            }

            @Override
            void onFailure(RpcFailure failure) {
                failed(read, attempt, problem(target, failure));
                outcomes.onReadAnswer(read, attempt, statusOf(failure), null, null);
            }
        });
    }

    /** Returns whether an attempt that has timed out is probably still waiting for its turn at a busy replica. */
    boolean isProbablyQueued(ShardOperation operation) {
        String leader = route.leader();
        return (operation.asked == null || leader == null || leader.equals(operation.asked))
                && delay.explains(operation.attemptStartNanos, loop.nowNanos());
    }

    /** Prepares the repetition of an attempt that has timed out. A late result still completes the operation. */
    void abandon(ShardOperation operation) {
        operation.ownCause = WaitCause.OTHER;
        operation.attemptPending = false;
        operation.currentAttempt++;
        if (operation instanceof ShardOperation.Write write) {
            write.maybeApplied = true;
            localResults.forget(write);
        }
        String target = operation.target;
        if (target != null) {
            operation.lastProblem = problem(target, RpcFailure.NO_ANSWER);
            forgetLeader(target);
        }
    }

    private WaitTerms termsOf(ShardOperation operation, boolean local) {
        boolean needsLog = operation instanceof ShardOperation.Write write && write.needsResultFromLog;
        return (local || operation.leadersQueue) && !needsLog
                ? WaitTerms.of(operation.startNanos, operation.deadlineNanos, operation.ticket, loop.nowNanos())
                : WaitTerms.UNSTATED;
    }

    /**
     * Returns whether to bypass the local replica. Every second attempt does so, because the local replica may be cut
     * off from a leader that the other replicas can reach.
     */
    private static boolean bypassesLocalReplica(ShardOperation operation) {
        return operation.attemptsHere % 2 == 0;
    }

    private static Status statusOf(RpcFailure failure) {
        return failure == RpcFailure.NO_ROOM ? Status.OVERLOADED : Status.FAILED;
    }

    private static String problem(String target, RpcFailure failure) {
        return "node " + target
                + switch (failure) {
                    case NO_ANSWER -> " did not answer";
                    case NOT_SENT -> " cannot be reached";
                    case NO_ROOM -> " has too many requests from this node waiting to be sent";
                };
    }

    private void failed(ShardOperation operation, int attempt, String problem) {
        if (outcomes.isCurrent(operation, attempt)) {
            operation.lastProblem = problem;
        }
    }

    private static int slotOf(ShardOperation operation) {
        return operation.slot == ShardOperation.NO_SLOT ? RouterProtocol.NO_SLOT : operation.slot;
    }

    private boolean freshEnough(ShardOperation.Read read, ShardEndpoint endpoint) {
        if (read.maxStalenessNanos == 0 || read.anyStaleness()) {
            return read.anyStaleness();
        }
        long freshAsOf = endpoint.group().freshAsOfNanos();
        return freshAsOf != Long.MIN_VALUE && loop.nowNanos() - freshAsOf <= read.maxStalenessNanos;
    }

    private void onLoop(Runnable task) {
        if (loop.inLoop()) {
            task.run();
        } else {
            loop.execute(task);
        }
    }

    private void forgetLeader(String node) {
        if (local == null) {
            // A local replica reports leader changes itself. Without a local replica, only
            // responses reveal the leader.
            route.forget(node);
        }
    }

    /** Passes the outcome of an RPC to the event loop. */
    private abstract class Answer implements RpcCallback {

        private final ShardOperation operation;
        private final int attempt;
        private final long sentNanos;
        private final String target;

        Answer(ShardOperation operation, String target) {
            this.operation = operation;
            this.attempt = operation.currentAttempt;
            this.sentNanos = operation.attemptStartNanos;
            this.target = target;
            operation.target = target;
        }

        abstract void onResponse(Response response);

        abstract void onFailure(RpcFailure failure);

        private void warnOfMalformed(String part, RuntimeException e) {
            LOG.warn("{}: cannot decode a {} from node {}: {}", GroupName.of(route.id()), part, target, e.getMessage());
        }

        @Override
        public void success(ByteBuffer answer) {
            Response response;
            try {
                response = RouterProtocol.decodeResponse(answer);
                if (response.status() == Status.WRONG_SHARD || response.status() == Status.NOT_HERE) {
                    routes.learn(RouterProtocol.decodeClaims(response.body()));
                }
            } catch (IllegalArgumentException e) {
                warnOfMalformed("response", e);
                loop.executeUnlessEnded(() -> onFailure(RpcFailure.NO_ANSWER));
                return;
            }
            loop.executeUnlessEnded(() -> {
                localResults.forget(operation);
                Status status = response.status();
                if (status == Status.OK) {
                    delay.answered(sentNanos, loop.nowNanos());
                }
                boolean served = status == Status.OK
                        || status == Status.WRONG_SHARD
                        || status == Status.WAITING
                        || status == Status.CONFLICT;
                if (status == Status.NOT_HERE || (response.leader() == null && !served)) {
                    forgetLeader(target);
                }
                if (response.leader() != null) {
                    route.learn(response.term(), response.leader());
                }
                try {
                    if (status == Status.WAITING) {
                        outcomes.onStillWaiting(operation, attempt, RouterProtocol.decodeTicket(response.body()));
                    } else {
                        onResponse(response);
                    }
                } catch (MalformedMessageException e) {
                    warnOfMalformed("result", e);
                    onFailure(RpcFailure.NO_ANSWER);
                }
            });
        }

        @Override
        public void failure(RpcFailure failure) {
            loop.executeUnlessEnded(() -> {
                if (failure != RpcFailure.NO_ROOM && attempt == operation.currentAttempt) {
                    forgetLeader(target);
                }
                onFailure(failure);
            });
        }
    }
}
