package io.elastickv.redis.internal.command;

/** Executes a Redis command. */
@FunctionalInterface
public interface Handler {

    /**
     * Starts the command. The command completes when the call receives its reply, which may happen after this method
     * returns. This method runs on an event loop and must not block.
     *
     * @throws RuntimeException to fail the command; the exception becomes the error reply unless the call already has a
     *     reply
     */
    void handle(Call call);
}
