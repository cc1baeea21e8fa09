package io.elastickv.embedded.internal.transport;

/** Sends the reply to one RPC. May be used from any thread and never blocks. Only the first reply is sent. */
public interface Responder {
    /** Replies with the concatenation of the parts. The parts are copied before this method returns. */
    void reply(byte[]... parts);

    /**
     * Replies unless the outbox for the caller is full, in which case {@link #reply} would fail the RPC. Must not run
     * concurrently with another reply to this RPC. The caller must not modify the array afterwards.
     *
     * @param reply the reply, which must not exceed the size limit of a message
     * @return false if the reply should be offered again later
     */
    default boolean offer(byte[] reply) {
        reply(reply);
        return true;
    }
}
