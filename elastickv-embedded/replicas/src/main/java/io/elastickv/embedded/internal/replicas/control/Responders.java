package io.elastickv.embedded.internal.replicas.control;

import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.transport.Responder;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** Creates responders for the requests that a node sends to itself. */
final class Responders {

    private Responders() {}

    /** Returns a responder that completes {@code future} with the response. */
    static Responder to(CompletableFuture<byte[]> future) {
        return parts -> future.complete(ByteWriter.encode(out -> out.putEach(List.of(parts), out::putRaw)));
    }
}
