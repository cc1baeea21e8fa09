package io.elastickv.redis.internal.command;

import io.elastickv.api.Bytes;
import io.elastickv.api.Transaction;

/** Delivers the messages and keyspace notifications that data commands produce. Implementations are thread-safe. */
public interface Messaging {

    /** Collects the messages of one run of a list of commands. An outbox that is not flushed must have no effect. */
    interface Outbox {

        /** See {@link Invocation#event}. Returns whether the event produced a message. */
        boolean event(char eventClass, String event, Bytes storeKey);

        /** See {@link Invocation#publish}. */
        long publish(byte[] channel, byte[] message, boolean sharded);

        /** Writes the collected messages to the transaction, after the commands' changes have been written. */
        void flush();
    }

    /** Returns a new outbox. This method is called at most once for each run, and only when a command needs it. */
    Outbox open(Transaction transaction);

    /**
     * Returns whether keyspace notifications are enabled. If they are, a command such as {@code SET} must run as a
     * {@link DataCommand} instead of as a faster plain write to the store, because only a {@code DataCommand} produces
     * notifications. This method is called on event loops and must be fast.
     */
    boolean notifies();

    /** Returns whether the notification {@code new} is enabled, which reports that a command has created a key. */
    boolean notifiesOfNewKeys();
}
