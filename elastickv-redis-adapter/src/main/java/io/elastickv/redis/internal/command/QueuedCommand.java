package io.elastickv.redis.internal.command;

import io.elastickv.api.AsyncKeyValueStore;
import io.elastickv.api.Bytes;
import io.elastickv.redis.internal.resp.Reply;
import org.jspecify.annotations.Nullable;

/**
 * A command that is queued between {@code MULTI} and {@code EXEC}. The command may run several times, for example when
 * the transaction starts again after a conflict, and may see different data each time.
 */
@SuppressWarnings("ArrayRecordComponent") // Instances are never compared.
record QueuedCommand(CommandSpec spec, byte[][] arguments, Bytes[] keys) {

    /** Runs the command and returns its reply. The handler must reply synchronously. */
    Reply run(ClientState client, AsyncKeyValueStore store) {
        Run run = new Run(arguments, client, store);
        try {
            spec.handler(run).handle(run);
        } catch (RuntimeException failure) {
            run.fail(failure);
        }
        Reply reply = run.reply;
        if (reply == null) {
            throw new IllegalStateException(spec.fullName() + " did not reply synchronously in a transaction");
        }
        return reply;
    }

    private static final class Run extends Call {

        private final ClientState client;
        private final AsyncKeyValueStore store;
        private @Nullable Reply reply;

        Run(byte[][] arguments, ClientState client, AsyncKeyValueStore store) {
            super(arguments);
            this.client = client;
            this.store = store;
        }

        @Override
        public ClientState client() {
            return client;
        }

        @Override
        public AsyncKeyValueStore store() {
            return store;
        }

        @Override
        public void reply(Reply value) {
            if (reply == null) {
                reply = value;
            }
        }
    }
}
