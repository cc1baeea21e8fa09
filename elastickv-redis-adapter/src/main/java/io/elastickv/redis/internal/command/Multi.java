package io.elastickv.redis.internal.command;

import io.elastickv.api.Bytes;
import io.elastickv.api.KeySlot;
import io.elastickv.api.Limits;
import io.elastickv.redis.internal.acl.User;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/**
 * The transaction state of a connection before {@code EXEC}: the watched keys and the commands queued since
 * {@code MULTI}. All methods except {@link #size()} must be called on the connection's event loop.
 */
public final class Multi {

    private static final Set<String> NEVER_QUEUED = Set.of("multi", "exec", "discard", "watch", "quit", "reset");

    /**
     * The memory limit for the queued commands and watched keys of a transaction. A small command takes several times
     * more space in memory than on the network. The limit is therefore reached at about 200,000 small commands.
     *
     * <p>The total size of a transaction's writes is limited separately, to half of this constant. The writes go to the
     * store as one atomic batch, and the store accepts no larger batch.
     */
    static final long MAX_BYTES = 2L * Limits.MAX_BATCH_BYTES;

    private Watches watches = new Watches();
    private List<QueuedCommand> queue = new ArrayList<>();
    private long bytes;
    /** The slot of the queued keys, or -1 if no queued command has a key yet. */
    private int slot = -1;

    private boolean crossSlot;
    private boolean aborted;
    private volatile int size = -1;

    /** Returns the number of queued commands, or -1 outside a transaction. May be called from any thread. */
    public int size() {
        return size;
    }

    /** Returns whether the command must be queued instead of executed. */
    public boolean takes(CommandSpec spec) {
        return size >= 0 && !NEVER_QUEUED.contains(spec.fullName());
    }

    /**
     * Queues a command.
     *
     * @param keys the keys of the command
     * @param commandBytes the memory that the command occupies
     * @throws CommandException if the command cannot be part of this transaction
     */
    public void add(CommandSpec spec, Call call, Bytes[] keys, long commandBytes) {
        if (!spec.inTransactions()) {
            throw new CommandException("ERR Command not allowed inside a transaction");
        }
        CommandSpec.checkSameSlot(keys);
        if (aborted) {
            return;
        }
        hold(commandBytes);
        if (keys.length > 0) {
            int other = KeySlot.of(keys[0]);
            crossSlot |= slot >= 0 && slot != other;
            slot = other;
        }
        queue.add(new QueuedCommand(spec, call.arguments(), keys));
        size = queue.size();
    }

    private void hold(long more) {
        if (bytes + more > MAX_BYTES) {
            throw new CommandException("ERR transaction too large: more than " + MAX_BYTES + " bytes");
        }
        bytes += more;
    }

    /**
     * Records that a command was rejected on arrival. If the connection has an open transaction, the transaction is
     * marked as failed, because a transaction must not run without one of its commands.
     *
     * @return the error to send to the client
     */
    public CommandException refused(byte[] command, CommandException error) {
        if (Ascii.equal(command, "exec")) {
            discard();
            String reason = String.valueOf(error.getMessage());
            return new CommandException("EXECABORT Transaction discarded because of: "
                    + (reason.startsWith("ERR ") ? reason.substring(4) : reason));
        }
        if (size >= 0) {
            aborted = true;
            queue.clear();
        }
        return error;
    }

    void begin() {
        if (size >= 0) {
            throw new CommandException("ERR MULTI calls can not be nested");
        }
        size = 0;
    }

    /**
     * Adds keys to the connection's watched keys, and returns the connection's {@code Watches} object. The caller must
     * then read the current state of the added keys and record that state in the returned object.
     */
    Watches watch(List<Bytes> keys) {
        if (size >= 0) {
            throw new CommandException("ERR WATCH inside MULTI is not allowed");
        }
        for (Bytes key : keys) {
            if (!watches.keys().contains(key)) {
                hold(key.length() + 64L);
            }
        }
        watches.add(keys);
        return watches;
    }

    void unwatch() {
        watches = new Watches();
        if (size < 0) {
            bytes = 0;
        }
    }

    /**
     * Returns the queued transaction for the {@code EXEC} request {@code call}. The transaction state is reset even if
     * this method throws.
     */
    Transaction exec(Call call, Server server, TransactionLimiter limiter) {
        if (size < 0) {
            throw new CommandException("ERR EXEC without MULTI");
        }
        try {
            if (crossSlot) {
                throw new CommandException(Failures.CROSS_SLOT);
            }
            if (aborted) {
                throw new CommandException("EXECABORT Transaction discarded because of previous errors.");
            }
            checkAgain(call);
            return new Transaction(queue, watches, bytes, call, server, limiter);
        } finally {
            discard();
        }
    }

    /**
     * Checks the permissions for the queued commands again, because the user's rules may have been reloaded since the
     * commands were queued.
     */
    private void checkAgain(Call exec) {
        User user = exec.client().user();
        if (user != null && user.unrestricted()) {
            return;
        }
        try {
            queue.forEach(command -> Permissions.check(exec.client(), command.spec(), command.arguments()));
        } catch (CommandException error) {
            throw refused(exec.raw(0), error);
        }
    }

    /** Discards the queued commands and the watched keys. */
    public void discard() {
        watches = new Watches();
        queue = new ArrayList<>();
        bytes = 0;
        slot = -1;
        crossSlot = false;
        aborted = false;
        size = -1;
    }
}
