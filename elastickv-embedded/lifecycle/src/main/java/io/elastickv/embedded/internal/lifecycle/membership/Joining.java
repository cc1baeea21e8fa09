package io.elastickv.embedded.internal.lifecycle.membership;

import io.elastickv.embedded.internal.common.Answer;
import io.elastickv.embedded.internal.common.Environment;
import io.elastickv.embedded.internal.common.OncePerInterval;
import io.elastickv.embedded.internal.common.RpcMethods;
import io.elastickv.embedded.internal.lifecycle.membership.JoinProtocol.Join;
import io.elastickv.embedded.internal.placement.catalog.ClusterLayout;
import io.elastickv.embedded.internal.transport.PeerAddress;
import io.elastickv.embedded.internal.transport.RpcMethod;
import io.elastickv.embedded.internal.transport.RpcSender;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends join requests to the given addresses in turn, until the cluster admits or refuses this node. Repeating a
 * request is harmless. If this node is already a member, the response simply describes the cluster again.
 *
 * <p>Thread-safe. The outcome is reported once.
 */
final class Joining {

    private static final Logger LOG = LoggerFactory.getLogger(Joining.class);
    private static final RpcMethod<Answer> JOIN = new RpcMethod<>(RpcMethods.JOIN, 5_000_000_000L, Joining::decode);

    private final Supplier<Join> self;
    private final Environment environment;
    private final Supplier<List<PeerAddress>> addresses;
    private final Predicate<ClusterLayout> left;
    private final RpcSender<PeerAddress> questions;
    private final Consumer<ClusterLayout> joined;
    private final Consumer<String> refused;
    private int next;
    private boolean asking;
    private boolean done;
    private String problem = "no member has answered yet";
    private final OncePerInterval reports;

    /**
     * Creates a join attempt that sends the requests that {@code self} supplies.
     *
     * @param left tests whether this node has left the given cluster, which it then does not enter again
     * @param joined receives the layout that includes this node, on a transport thread
     * @param refused receives the reason why the node was not admitted, on a transport thread
     */
    Joining(
            Environment environment,
            Supplier<Join> self,
            Supplier<List<PeerAddress>> addresses,
            Predicate<ClusterLayout> left,
            RpcSender<PeerAddress> questions,
            Consumer<ClusterLayout> joined,
            Consumer<String> refused) {
        this.environment = environment;
        this.reports = OncePerInterval.delayed(Duration.ofSeconds(5), environment.nanoTime());
        this.self = self;
        this.addresses = addresses;
        this.left = left;
        this.questions = questions;
        this.joined = joined;
        this.refused = refused;
    }

    /**
     * Sends a request to the next address, unless a request is in flight. Call this method a few times per second.
     *
     * @return true if the join is still in progress
     */
    boolean poll() {
        List<PeerAddress> members = addresses.get();
        PeerAddress address;
        synchronized (this) {
            long now = environment.nanoTime();
            if (!done && reports.tryAcquire(now)) {
                LOG.info("node {} has not joined a cluster yet: {}", self.get().name(), problem);
            }
            if (done || asking || members.isEmpty()) {
                return !done;
            }
            asking = true;
            address = members.get(next++ % members.size());
        }
        JOIN.call(
                questions,
                address,
                self.get().encode(),
                reply -> reply.answer()
                        .ifPresentOrElse(answer -> answered(address, answer), () -> again(reply.problem())));
        return true;
    }

    private static Answer decode(ByteBuffer bytes) {
        Answer answer = JoinProtocol.answer(bytes);
        if (answer.state() == Answer.State.DONE) {
            ClusterLayout.ofText(answer.text()); // An unreadable layout must fail the decoding, which leads to a retry.
        }
        return answer;
    }

    private void answered(PeerAddress address, Answer answer) {
        switch (answer.state()) {
            case DONE -> {
                ClusterLayout layout = ClusterLayout.ofText(answer.text());
                if (left.test(layout)) {
                    again("the node at " + address + " belongs to the cluster " + layout.clusterIdText()
                            + ", which was abandoned: this node has left that cluster and will not join it again");
                } else if (finish()) {
                    joined.accept(layout);
                }
            }
            case REFUSED -> {
                if (finish()) {
                    refused.accept(answer.text());
                }
            }
            case LATER, NO_LEADER -> again(address + " answered: " + answer.text());
        }
    }

    private synchronized void again(String why) {
        asking = false;
        problem = why;
        LOG.debug("node {}: not joined yet: {}", self.get().name(), why);
    }

    private synchronized boolean finish() {
        boolean first = !done;
        done = true;
        return first;
    }

    /** Describes why the node has not joined yet. */
    synchronized String problem() {
        return problem;
    }

    /** Stops joining without reporting an outcome. */
    synchronized void stop() {
        done = true;
    }
}
