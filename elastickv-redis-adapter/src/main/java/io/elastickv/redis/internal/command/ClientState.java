package io.elastickv.redis.internal.command;

import io.elastickv.redis.internal.acl.Account;
import io.elastickv.redis.internal.acl.User;
import org.jspecify.annotations.Nullable;

/**
 * The server-side state of a connected client. Only the connection's event loop modifies the state, but {@code CLIENT
 * LIST} reads it from any thread.
 */
public interface ClientState {

    /** The modes of {@code CLIENT REPLY}, which select the replies that are sent. */
    enum ReplyMode {
        /** Sends all replies. */
        ON,
        /** Sends no replies. */
        OFF,
        /** Suppresses the reply to the next command only. */
        SKIP_NEXT
    }

    /** Returns the adapter to which the client is connected. */
    Server server();

    /** Returns the client's ID, which this adapter never reuses. */
    long id();

    /** Returns the name that the client chose, or an empty string if the client has no name. */
    String name();

    /** Sets the client's name. */
    void name(String value);

    /**
     * Returns the version of the client's library if {@code version} is true, and otherwise the library's name. The
     * result is empty if the client has not reported it.
     */
    String library(boolean version);

    /** Sets the version of the client's library if {@code version} is true, and otherwise the library's name. */
    void library(boolean version, String value);

    /** Returns whether the client selected protocol version 3 (RESP3). */
    boolean resp3();

    /** Selects RESP3 if {@code value} is true, and otherwise RESP2. */
    void resp3(boolean value);

    /** Returns the index of the selected database. */
    int database();

    /** Selects the database for the commands that arrive from now on. */
    void database(int index);

    /** Returns the client's user with its current rules, or null if the client has not authenticated. */
    @Nullable
    User user();

    /** Sets the account that the client authenticated with. Null marks the client as unauthenticated. */
    void account(@Nullable Account value);

    /** Returns the client's transaction state: the watched keys and the commands queued for {@code EXEC}. */
    Multi multi();

    /** Returns the client's subscriptions. */
    Subscriber subscriber();

    /** Sets the reply mode for subsequent commands. */
    void replies(ReplyMode value);

    /** Sets or clears one of the flag letters that {@code CLIENT LIST} shows. */
    void flag(char letter, boolean on);

    /** Records whether a command of the client is waiting for data. May be called from any thread. */
    void blocked(boolean value);

    /** Returns whether the client has closed its side of the connection. May be called from any thread. */
    boolean hungUp();

    /** Returns the client's address as {@code host:port}. */
    String remoteAddress();

    /** Returns the adapter's end of the connection as {@code host:port}. */
    String localAddress();

    /** Restores the state of a new connection. */
    void reset();

    /** Closes the connection after sending the replies to the commands read so far. */
    void closeAfterReplies();

    /** Closes the connection immediately. May be called from any thread. */
    void kill();

    /** Returns this client's line in {@code CLIENT LIST}, without a line break. */
    String describe();
}
