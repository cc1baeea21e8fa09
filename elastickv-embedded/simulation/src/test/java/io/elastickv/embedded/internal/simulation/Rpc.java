package io.elastickv.embedded.internal.simulation;

import io.elastickv.embedded.internal.transport.Responder;
import io.elastickv.embedded.internal.transport.RpcCallback;
import io.elastickv.embedded.internal.transport.RpcFailure;
import io.elastickv.embedded.internal.transport.RpcHandler;
import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * An RPC between two {@link ReplicaLayer}s. As on the real channel, the RPC receives one response or fails after its
 * timeout.
 */
final class Rpc implements Responder {

    private final SimProcess caller;
    private final Node callee;
    private final RpcCallback callback;
    private boolean over;
    private boolean replied;

    private Rpc(SimProcess caller, Node callee, RpcCallback callback) {
        this.caller = caller;
        this.callee = callee;
        this.callback = callback;
    }

    static void call(
            SimProcess caller, Node callee, int method, byte[] payload, long timeoutNanos, RpcCallback callback) {
        Rpc rpc = new Rpc(caller, callee, callback);
        byte[] sent = payload.clone();
        String from = caller.node.name;
        rpc.send(() -> {
            SimProcess process = callee.process();
            if (process != null) {
                process.after(1, () -> rpc.handle(process.layer.handlers.get(method), from, sent));
            }
        });
        caller.after(timeoutNanos, () -> rpc.end(() -> callback.failure(RpcFailure.NO_ANSWER)));
    }

    private void send(Runnable delivery) {
        if (caller.node == callee) {
            caller.after(1, delivery);
        } else {
            caller.simulation.network.call(caller.node.number, callee.number, delivery);
        }
    }

    private void handle(@Nullable RpcHandler handler, String from, byte[] payload) {
        if (handler == null) {
            return; // The process is still starting.
        }
        try {
            handler.handle(from, ByteBuffer.wrap(payload).asReadOnlyBuffer(), this);
        } catch (RuntimeException e) {
            caller.simulation.note(payload.length); // The caller receives no response.
        }
    }

    private void end(Runnable completion) {
        if (!over) {
            over = true;
            completion.run();
        }
    }

    @Override
    public void reply(byte[]... parts) {
        if (replied) {
            return;
        }
        replied = true;
        ByteArrayOutputStream all = new ByteArrayOutputStream();
        for (byte[] part : parts) {
            all.writeBytes(part);
        }
        byte[] answer = all.toByteArray();
        Runnable completion = () -> caller.after(
                1, () -> end(() -> callback.success(ByteBuffer.wrap(answer).asReadOnlyBuffer())));
        if (caller.node == callee) {
            completion.run();
        } else {
            caller.simulation.network.call(callee.number, caller.node.number, completion);
        }
    }
}
