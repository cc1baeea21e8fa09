package io.elastickv.embedded.internal.lifecycle.disposable;

import io.elastickv.api.InvalidRequestException;
import io.elastickv.api.UnavailableException;
import io.elastickv.embedded.internal.client.Timeouts;
import io.elastickv.embedded.internal.common.Answer;
import io.elastickv.embedded.internal.common.Backoff;
import io.elastickv.embedded.internal.common.Environment;
import io.elastickv.embedded.internal.common.RpcMethods;
import io.elastickv.embedded.internal.node.base.NodeConfig;
import io.elastickv.embedded.internal.replicas.control.ReplicaProtocol;
import io.elastickv.embedded.internal.replicas.replica.NodeContext;
import io.elastickv.embedded.internal.transport.NodeChannel;
import io.elastickv.embedded.internal.transport.PeerAddress;
import io.elastickv.embedded.internal.transport.RpcMethod;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Implements {@link io.elastickv.api.ClusterAdmin#acceptLoss}, also for other nodes. Thread-safe. */
public final class LossAcceptance {

    private static final RpcMethod<Answer> ACCEPT =
            new RpcMethod<>(RpcMethods.ACCEPT_LOSS, 20_000_000_000L, ReplicaProtocol::answer);

    private final NodeConfig config;
    private final Environment environment;
    private final NodeChannel channel;
    private final Supplier<Answer> here;

    /**
     * Registers the handler for the requests of storage-less nodes.
     *
     * @param deployment supplies this node's part in the protocol, or null if the node has none
     */
    public LossAcceptance(NodeContext context, Supplier<@Nullable NodeDeployment> deployment) {
        this.environment = context.config().environment();
        this.config = context.config();
        this.channel = context.channel();
        this.here = () -> {
            NodeDeployment own = deployment.get();
            return own == null ? NodeDeployment.NO_MEETING_PLACE : own.acceptLoss();
        };
        channel.rpc()
                .register(
                        RpcMethods.ACCEPT_LOSS,
                        (from, payload, responder) -> context.threads()
                                .callbacks()
                                .execute(() -> responder.reply(ReplicaProtocol.encode(here.get()))));
    }

    /** Retries until the decision is recorded, and returns a description of the loss. */
    public String accept(Duration timeout) {
        long deadlineNanos = environment.nanoTime() + Timeouts.nanos(timeout);
        while (true) {
            Answer answer = config.storageless() ? askSeeds(deadlineNanos) : here.get();
            if (answer.state() == Answer.State.DONE) {
                return answer.text();
            }
            if (answer.state() == Answer.State.REFUSED) {
                throw new InvalidRequestException(InvalidRequestException.Reason.INVALID_ARGUMENT, answer.text());
            }
            if (!environment.awaitRetry(Backoff.STANDARD, deadlineNanos)) {
                throw new UnavailableException("the loss was not accepted within " + timeout + ": " + answer.text());
            }
        }
    }

    private Answer askSeeds(long deadlineNanos) {
        Set<PeerAddress> seeds = new LinkedHashSet<>(config.network().contacts().listed());
        seeds.addAll(channel.discovered().others());
        String refusals = String.join("; ", channel.refusals());
        Answer best = Answer.later("none of " + seeds + " answers" + (refusals.isEmpty() ? "" : "; " + refusals));
        for (PeerAddress seed : seeds) {
            Answer answer = environment
                    .join(ACCEPT.within(deadlineNanos - environment.nanoTime())
                            .call(channel.rpc()::call, seed, new byte[0]))
                    .value();
            if (answer != null && answer.state() == Answer.State.DONE) {
                return answer;
            }
            best = answer == null ? best : answer;
        }
        return best;
    }
}
