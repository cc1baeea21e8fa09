package io.elastickv.embedded.internal.member;

import io.elastickv.api.NodeInfo;
import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.common.RpcMethods;
import io.elastickv.embedded.internal.member.MemberReply.Status;
import io.elastickv.embedded.internal.routing.RouteTable;
import io.elastickv.embedded.internal.transport.RpcFailure;
import io.elastickv.embedded.internal.transport.RpcMethod;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Sends each request once, either directly or through one other node. The detour is needed because storage-less nodes
 * are not connected to each other. The futures never fail, and complete on network threads. Thread-safe.
 */
final class MemberLinks {
    private final NodeMembers.Host host;

    MemberLinks(NodeMembers.Host host) {
        this.host = host;
    }

    boolean reaches(String node) {
        return node.equals(host.name()) || host.rpc().reaches(node);
    }

    /** Returns the connected nodes that store data. */
    Stream<String> dataNodes() {
        return host.cluster().get().nodes().stream()
                .filter(node -> node.state() == NodeInfo.State.UP && node.lifecycle() != NodeInfo.Lifecycle.STORAGELESS)
                .map(NodeInfo::name);
    }

    CompletableFuture<MemberReply> send(MemberRequest request) {
        return send(
                reaches(request.node()) ? request.node() : relay(),
                request,
                request.timeoutNanos(),
                MemberLinks::statusOf);
    }

    CompletableFuture<MemberReply> sendDirectly(MemberRequest request) {
        return send(request.node(), request, request.timeoutNanos(), MemberLinks::statusOf);
    }

    /**
     * Sends a request through the leader of the table's shard. A failure between this node and the leader says nothing
     * about the addressed node, and is reported as {@code BUSY}.
     */
    CompletableFuture<MemberReply> sendThroughLeader(MemberRequest request) {
        String leader = leader();
        return host.name().equals(leader)
                ? sendDirectly(request)
                : send(leader, request, 2 * request.timeoutNanos(), failure -> Status.BUSY);
    }

    private @Nullable String leader() {
        RouteTable routes = host.router().table();
        return routes == null ? null : routes.ofSlot(MemberTable.SLOT).leader();
    }

    /** Chooses at random, so that no node carries all the traffic between the storage-less nodes. */
    private @Nullable String relay() {
        List<String> nodes = dataNodes()
                .filter(node -> !node.equals(host.name()) && reaches(node))
                .toList();
        return nodes.isEmpty()
                ? null
                : nodes.get(host.store().scheduler().random().nextInt(nodes.size()));
    }

    private CompletableFuture<MemberReply> send(
            @Nullable String peer, MemberRequest request, long timeoutNanos, Function<RpcFailure, Status> failures) {
        if (peer == null || !reaches(peer)) {
            return CompletableFuture.completedFuture(
                    failures.apply(RpcFailure.NOT_SENT).reply());
        }
        return new RpcMethod<>(
                        RpcMethods.MEMBER,
                        timeoutNanos,
                        answer -> ByteReader.decode("a member's reply", answer, MemberReply::read))
                .call(host.rpc(), peer, ByteWriter.encode(request))
                .thenApply(reply -> reply.answer()
                        .orElseGet(() -> (reply.failure() == null ? Status.NO_ANSWER : failures.apply(reply.failure()))
                                .reply()));
    }

    private static Status statusOf(RpcFailure failure) {
        return switch (failure) {
            case NOT_SENT -> Status.UNREACHABLE;
            case NO_ROOM -> Status.BUSY;
            case NO_ANSWER -> Status.NO_ANSWER;
        };
    }
}
