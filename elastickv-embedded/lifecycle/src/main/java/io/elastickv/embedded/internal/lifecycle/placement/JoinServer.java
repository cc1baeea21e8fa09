package io.elastickv.embedded.internal.lifecycle.placement;

import io.elastickv.embedded.internal.common.Answer;
import io.elastickv.embedded.internal.common.Environment;
import io.elastickv.embedded.internal.lifecycle.membership.CatalogMirror;
import io.elastickv.embedded.internal.lifecycle.membership.JoinProtocol.Join;
import io.elastickv.embedded.internal.lifecycle.membership.Membership;
import io.elastickv.embedded.internal.lifecycle.placement.AdminProtocol.Kind;
import io.elastickv.embedded.internal.lifecycle.placement.AdminProtocol.Request;
import io.elastickv.embedded.internal.placement.catalog.CatalogDelta;
import io.elastickv.embedded.internal.placement.catalog.CatalogNode;
import io.elastickv.embedded.internal.placement.catalog.CatalogState;
import io.elastickv.embedded.internal.placement.catalog.ClusterLayout;
import io.elastickv.embedded.internal.placement.catalog.Member;
import io.elastickv.embedded.internal.replicas.directory.Hello;
import io.elastickv.embedded.internal.replicas.directory.Identities;
import io.elastickv.embedded.internal.replicas.replica.NodeContext;
import io.elastickv.embedded.internal.transport.PeerAddress;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Function;

/** Answers join requests on any member, by forwarding them to the catalog's leader. Thread-safe. */
final class JoinServer {

    private static final long TIMEOUT_NANOS = 3_000_000_000L;

    private final AdminClient admin;
    private final Environment environment;
    private final CatalogMirror catalog;
    private final Membership membership;
    private final Executor blocking;

    JoinServer(NodeContext context, AdminClient admin, CatalogMirror catalog, Membership membership) {
        this.environment = context.config().environment();
        this.admin = admin;
        this.catalog = catalog;
        this.membership = membership;
        this.blocking = context.threads().callbacks();
    }

    /**
     * Handles a join request. Returns immediately, and passes the response to {@code answer} later.
     *
     * @param check decides whether a node that is not a member may join; may block
     */
    void answer(Join join, Function<Join, Answer> check, Consumer<Answer> answer) {
        blocking.execute(() -> {
            ClusterLayout known = membership.layout();
            boolean isNew = known != null && !join.nodeId().equals(known.nodeIdOf(join.name()));
            Answer checked = isNew ? check.apply(join) : Answer.DONE;
            if (checked.isDone()) {
                greet(join, answer);
            } else {
                answer.accept(checked);
            }
        });
    }

    private void greet(Join join, Consumer<Answer> answer) {
        // The joining node may be a member that has lost its data directory and returns with an empty one.
        // Membership.greet handles that case, but takes a Hello message. So build a Hello from the join request, and
        // call greet before answering.
        ClusterLayout known = membership.layout();
        Member former = known == null || !join.discovers() || !membership.isGone(join.name())
                ? null
                : known.member(join.name()).orElse(null);
        PeerAddress address = former == null ? join.address() : new PeerAddress(former.host(), former.port());
        Hello asMember = new Hello(join.name(), join.nodeId(), false, address, 1, 1, List.of(), null);
        membership.greet(asMember, () -> blocking.execute(() -> answer.accept(answer(join))));
    }

    private Answer answer(Join join) {
        ClusterLayout known = membership.layout();
        if (known == null) {
            return Answer.later("the cluster has not formed yet");
        }
        if (known.member(join.name()).isPresent()
                && known.knows(join.name(), join.nodeId())
                && !join.nodeId().equals(known.nodeIdOf(join.name()))) {
            return Answer.refused(Identities.replaced(known, join.name(), join.nodeId()));
        }
        if (join.nodeId().equals(known.nodeIdOf(join.name()))) {
            return Answer.done(known.toText());
        }
        Member member = known.member(join.name()).orElse(null);
        if (member != null && !join.discovers() && !member.isAt(join.address())) {
            return Answer.refused("the cluster already has a member named " + join.name() + " at " + member.address()
                    + ". Give this node another name, or drain the existing member first");
        }
        if (member != null) {
            return Answer.later("the cluster knows node " + join.name()
                    + " with another data directory, and has not yet noticed that the old node"
                    + " is gone. If the old node is still running, give this node another name");
        }
        Request request = new Request(
                Kind.JOIN,
                List.of(
                        join.name(),
                        join.nodeId(),
                        join.address().toString(),
                        join.zone(),
                        Integer.toString(join.version()),
                        Boolean.toString(join.discovers())));
        Answer answer = admin.attempt(request, environment.nanoTime() + TIMEOUT_NANOS);
        if (answer == null) {
            return Answer.later("the catalog's leader is unknown or does not answer");
        }
        return switch (answer.state()) {
            case DONE -> joined(known, answer);
            case REFUSED -> Answer.refused(answer.text());
            case LATER, NO_LEADER -> Answer.later(answer.text());
        };
    }

    private Answer joined(ClusterLayout known, Answer answer) {
        CatalogState state =
                CatalogState.EMPTY.apply(CatalogDelta.decode(answer.body().toByteArray()));
        catalog.adopt(state);
        ClusterLayout.Roster roster = new ClusterLayout.Roster(
                state.revision(),
                state.nodes().values().stream().map(CatalogNode::toMember).toList());
        return Answer.done(known.with(roster).toText());
    }
}
