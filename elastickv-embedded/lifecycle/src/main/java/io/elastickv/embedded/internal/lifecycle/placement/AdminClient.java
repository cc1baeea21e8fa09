package io.elastickv.embedded.internal.lifecycle.placement;

import io.elastickv.api.InvalidRequestException;
import io.elastickv.api.UnavailableException;
import io.elastickv.embedded.internal.client.call.ApiMapping;
import io.elastickv.embedded.internal.common.Answer;
import io.elastickv.embedded.internal.common.Backoff;
import io.elastickv.embedded.internal.common.Environment;
import io.elastickv.embedded.internal.common.RpcMethods;
import io.elastickv.embedded.internal.lifecycle.placement.AdminProtocol.Kind;
import io.elastickv.embedded.internal.lifecycle.placement.AdminProtocol.Request;
import io.elastickv.embedded.internal.placement.catalog.Catalog;
import io.elastickv.embedded.internal.replicas.replica.NodeContext;
import io.elastickv.embedded.internal.routing.Router;
import io.elastickv.embedded.internal.routing.ShardRoute;
import io.elastickv.embedded.internal.transport.Rpc;
import io.elastickv.embedded.internal.transport.RpcMethod;
import io.elastickv.embedded.internal.transport.RpcReply;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Sends administrative requests to the leader of the catalog, which is the Raft group for cluster metadata. The leader
 * may be this node. Each request is retried until it succeeds, is refused or times out. The leader may therefore
 * receive the same request more than once. Thread-safe; the methods block.
 */
final class AdminClient {

    private static final RpcMethod<Answer> ADMIN =
            new RpcMethod<>(RpcMethods.ADMIN, 3_000_000_000L, AdminProtocol::answer);

    private final String self;
    private final Environment environment;
    private final Router router;
    private final Rpc rpc;
    private final Function<Request, CompletableFuture<Answer>> here;

    /**
     * Creates a client.
     *
     * @param here handles a request if this node leads the catalog
     */
    AdminClient(NodeContext context, Function<Request, CompletableFuture<Answer>> here) {
        this.environment = context.config().environment();
        this.self = context.config().name();
        this.router = context.router();
        this.rpc = context.channel().rpc();
        this.here = here;
    }

    /**
     * Sends a request, retrying as necessary, and returns the successful response.
     *
     * @throws InvalidRequestException if the leader refuses the request
     * @throws UnavailableException if the request does not succeed by the deadline
     */
    Answer ask(Kind kind, List<String> arguments, long deadlineNanos) {
        Request request = new Request(kind, arguments);
        String problem = "no leader of the catalog is known";
        while (true) {
            Answer answer = attempt(request, deadlineNanos);
            if (answer != null) {
                switch (answer.state()) {
                    case DONE -> {
                        return answer;
                    }
                    case REFUSED -> throw ApiMapping.invalid(answer.text());
                    case LATER -> problem = answer.text();
                    case NO_LEADER -> problem = "the catalog's leader has changed, and the new leader is not known yet";
                }
            }
            if (!environment.awaitRetry(Backoff.QUICK, deadlineNanos)) {
                throw new UnavailableException("node " + self + ": " + problem);
            }
        }
    }

    /** Sends a request once. Returns null if no leader is known or the leader does not respond. */
    @Nullable
    Answer attempt(Request request, long deadlineNanos) {
        ShardRoute route = router.route(Catalog.GROUP);
        String leader = route == null ? null : route.leader();
        if (leader == null) {
            return null;
        }
        RpcMethod<Answer> method = ADMIN.within(deadlineNanos - environment.nanoTime());
        CompletableFuture<Optional<Answer>> answer = leader.equals(self)
                ? here.apply(request).thenApply(Optional::of)
                : method.call(rpc, leader, request.encode()).thenApply(RpcReply::answer);
        return environment.await(answer, method.timeoutNanos()) ? answer.join().orElse(null) : null;
    }
}
