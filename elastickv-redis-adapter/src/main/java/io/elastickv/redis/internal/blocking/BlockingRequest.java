package io.elastickv.redis.internal.blocking;

import io.elastickv.api.Bytes;
import io.elastickv.redis.internal.resp.Reply;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** A client's command that may have to wait for data. {@link BlockedClients} calls these methods on its own thread. */
public interface BlockingRequest {

    /** Returns the ID of the client, which has at most one blocking command in progress. */
    long clientId();

    /** Returns the store keys that the command names. */
    List<Bytes> keys();

    /**
     * Returns a name for the kind of data that the command waits for, such as the elements of a list. Commands that
     * wait for the same key and return the same name share a queue. If the first command in that queue finds no data,
     * the others are not tried. Two commands may therefore return the same name only if, whenever one of them finds
     * nothing in a key, the other would find nothing either.
     */
    String demand();

    /**
     * Runs the command once. The result is a {@link Reply.Blocked} if the command found no data.
     *
     * @param arguments the arguments that replace those of the client, or null to use the client's arguments
     * @param wokenBy the key whose change caused this attempt, or null for the first attempt
     */
    CompletableFuture<Reply> attempt(byte @Nullable [][] arguments, @Nullable Bytes wokenBy);

    /** Returns whether the client has closed its side of the connection. */
    boolean hungUp();

    /** Notifies the request that the client has started or stopped waiting. */
    void blocked(boolean value);

    /** Sends the reply. */
    void reply(Reply reply);
}
