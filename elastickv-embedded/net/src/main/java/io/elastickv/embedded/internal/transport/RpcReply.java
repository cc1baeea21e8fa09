package io.elastickv.embedded.internal.transport;

import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The outcome of a call of an {@link RpcMethod}.
 *
 * @param value the decoded answer, or null if no readable answer has arrived
 * @param failure the reason why no answer has arrived, or null
 * @param problem a description of the missing or unreadable answer that names the node, or an empty string
 */
public record RpcReply<A>(@Nullable A value, @Nullable RpcFailure failure, String problem) {

    public Optional<A> answer() {
        return Optional.ofNullable(value);
    }

    /** Returns whether no handler has received the request, for example because the node runs an earlier release. */
    public boolean wasNotSent() {
        return failure == RpcFailure.NOT_SENT;
    }
}
