package io.elastickv.embedded.internal.transport;

/** Sends the reply to one RPC. May be used from any thread and never blocks. Only the first reply is sent. */
public interface Responder {
    /** Replies with the concatenation of the parts. The parts are copied before this method returns. */
    void reply(byte[]... parts);
}
