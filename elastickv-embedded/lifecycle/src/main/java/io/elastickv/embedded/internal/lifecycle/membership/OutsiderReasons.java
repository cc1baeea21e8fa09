package io.elastickv.embedded.internal.lifecycle.membership;

import io.elastickv.embedded.internal.common.RpcMethods;
import io.elastickv.embedded.internal.replicas.directory.Hello;
import io.elastickv.embedded.internal.transport.PeerAddress;
import io.elastickv.embedded.internal.transport.RpcCallback;
import io.elastickv.embedded.internal.transport.RpcMethod;
import io.elastickv.embedded.internal.transport.RpcSender;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * Passes on the hellos of a storage-less node, and asks each node that answers without a cluster for the reason. Such a
 * node may be waiting for an operator, who would otherwise learn only that no cluster was found. Thread-safe.
 */
final class OutsiderReasons implements RpcSender<PeerAddress> {

    private static final int MAX_REASONS = 3;
    private static final RpcMethod<String> WHY = new RpcMethod<>(
            RpcMethods.WHY_OUTSIDE,
            Formation.HELLO.timeoutNanos(),
            answer -> StandardCharsets.UTF_8.decode(answer).toString());

    /** Stands in for the answer of release 0.5.0, which cannot give a reason. */
    private static final String UNKNOWN = "it is in no cluster yet, and its log gives the reason";

    private final RpcSender<PeerAddress> questions;
    private final Map<PeerAddress, String> reasons = new LinkedHashMap<>();

    OutsiderReasons(RpcSender<PeerAddress> questions) {
        this.questions = questions;
    }

    @Override
    public void call(PeerAddress address, int method, byte[] payload, long timeoutNanos, RpcCallback callback) {
        RpcCallback inspecting = RpcCallback.of(
                answer -> {
                    boolean outside = lacksCluster(answer.duplicate());
                    callback.success(answer);
                    if (outside) {
                        WHY.call(
                                questions,
                                address,
                                new byte[0],
                                reply -> note(address, reply.answer().orElse(UNKNOWN)));
                    }
                },
                failure -> {
                    forget(address);
                    callback.failure(failure);
                });
        questions.call(address, method, payload, timeoutNanos, method == RpcMethods.HELLO ? inspecting : callback);
    }

    private static boolean lacksCluster(ByteBuffer hello) {
        try {
            return Hello.decode(hello).layout() == null;
        } catch (IllegalArgumentException e) {
            return false; // The sender of the hello reports the malformed answer.
        }
    }

    private synchronized void note(PeerAddress address, String reason) {
        if (reasons.size() < MAX_REASONS || reasons.containsKey(address)) {
            reasons.put(address, reason);
        }
    }

    private synchronized void forget(PeerAddress address) {
        reasons.remove(address);
    }

    /** Returns the known reasons, each after a semicolon. */
    synchronized String describe() {
        return reasons.entrySet().stream()
                .map(node -> "; the node at " + node.getKey() + " has answered: " + node.getValue())
                .collect(Collectors.joining());
    }
}
