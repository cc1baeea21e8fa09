package io.elastickv.embedded.internal.simulation.life;

import io.elastickv.embedded.internal.common.RpcMethods;
import io.elastickv.embedded.internal.raft.contract.StateMachine;
import io.elastickv.embedded.internal.routing.LeasedReads;
import io.elastickv.embedded.internal.transport.RpcCallback;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.util.function.Consumer;

/** Counts and delays the messages of key leases, and plants their bugs. */
final class KeyLeaseFaults {
    /** The position of the action in a request, and the action that asks for a follower's grant. */
    private static final int ACTION = 13;

    private static final int SUPPORT = 2;

    LeasedReads.Limit limit = new LeasedReads.Limit(16 << 20);
    long invalidations;
    long requests;

    /** The longest delay of an invalidation or of an answer to a holder. */
    long maxDelayNanos;

    private final Life life;

    KeyLeaseFaults(Life life) {
        this.life = life;
    }

    /** Returns whether this class takes care of the request. */
    boolean intercepts(
            Instance sender, int method, byte[] payload, RpcCallback callback, Consumer<RpcCallback> network) {
        Runnable pretend = () -> callback.success(ByteBuffer.wrap(new byte[] {1}));
        if (method == RpcMethods.KEY_INVALIDATION) {
            invalidations++;
            boolean ignores = life.bug == Life.Bug.WRITE_IGNORES_KEY_HOLDER;
            later(sender, () -> network.accept(ignores ? RpcCallback.IGNORED : callback));
            if (ignores) {
                sender.soon(pretend);
            }
        } else if (method != RpcMethods.KEY_LEASE) {
            return false;
        } else if (life.bug == Life.Bug.KEY_LEASE_OUTLIVES_TERM && payload[ACTION] == SUPPORT) {
            sender.soon(pretend);
        } else {
            requests++;
            network.accept(RpcCallback.of(
                    answer -> {
                        ByteBuffer copy = ByteBuffer.allocate(answer.remaining())
                                .put(answer)
                                .flip();
                        later(sender, () -> callback.success(copy));
                    },
                    callback::failure));
        }
        return true;
    }

    private void later(Instance instance, Runnable task) {
        if (maxDelayNanos == 0) {
            task.run();
        } else {
            instance.after(life.between(0, maxDelayNanos), task);
        }
    }

    /** Returns a state machine that hides one kind of change from the leases, if the life has such a bug. */
    StateMachine adapt(StateMachine real) {
        String hidden = switch (life.bug) {
            case KEY_LEASE_SURVIVES_SPLIT -> "everything";
            case KEY_LEASE_IGNORES_LOG_TIME -> "time";
            default -> null;
        };
        return hidden == null
                ? real
                : proxy(StateMachine.class, (unused, method, arguments) -> {
                    if (method.getName().equals("describe")) {
                        Object changes = arguments[1];
                        arguments[1] = proxy(
                                StateMachine.Changes.class,
                                (same, kind, values) ->
                                        kind.getName().equals(hidden) ? null : kind.invoke(changes, values));
                    }
                    return method.invoke(real, arguments);
                });
    }

    static <T> T proxy(Class<T> type, InvocationHandler handler) {
        return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, handler));
    }
}
