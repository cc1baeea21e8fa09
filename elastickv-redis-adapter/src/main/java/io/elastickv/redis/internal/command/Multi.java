package io.elastickv.redis.internal.command;

import io.elastickv.api.Bytes;
import io.elastickv.api.Limits;
import io.elastickv.embedded.internal.collection.HeapLimits;
import io.elastickv.redis.internal.acl.User;
import io.elastickv.redis.internal.command.leader.Watches;
import io.elastickv.redis.internal.command.syntax.Ascii;
import io.elastickv.redis.internal.command.syntax.CommandException;
import io.elastickv.redis.internal.resp.RequestParser;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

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
     * store as one atomic batch, and the store accepts no larger batch. A small heap lowers the limit.
     */
    static final long MAX_BYTES = Math.min(2L * Limits.MAX_BATCH_BYTES, HeapLimits.FREE_BYTES / 64 * 15);

    /** The maximum number of queued commands that run outside the store's transaction, such as {@code DBSIZE}. */
    private static final int MAX_SEPARATE_COMMANDS = 100;

    /** The memory that {@code EXEC} needs for each command and watched key, in addition to the arguments. */
    private static final int ENTRY_BYTES = 256;

    private Watches watches = new Watches();
    private List<QueuedCommand> queue = new ArrayList<>();
    private long bytes;
    private long runningBytes;
    private boolean hasData;
    private int separateCommands;

    /** The name of a queued command on a whole database that no data command may follow, or null. */
    private @Nullable String closedBy;

    private boolean aborted;
    private volatile int size = -1;

    /** Returns the number of queued commands, or -1 outside a transaction. May be called from any thread. */
    public int size() {
        return size;
    }

    /** Returns the memory that the queued commands and the watched keys occupy, or will occupy during {@code EXEC}. */
    public long memoryBytes() {
        return bytes
                + runningBytes
                + (long) ENTRY_BYTES * (queue.size() + watches.keys().size());
    }

    /** Returns whether the command must be queued instead of executed. */
    public boolean takes(CommandSpec spec) {
        return size >= 0 && !NEVER_QUEUED.contains(spec.fullName());
    }

    /**
     * Queues a command.
     *
     * @param commandBytes the memory that the command occupies
     * @throws CommandException if the command cannot be part of this transaction
     */
    public void add(CommandSpec spec, Call call, long commandBytes) {
        if (!spec.inTransactions()) {
            throw new CommandException("ERR Command not allowed inside a transaction");
        }
        if (aborted) {
            return;
        }
        QueuedCommand command = new QueuedCommand(spec, call.arguments());
        checkPosition(command);
        hold(commandBytes);
        runningBytes += RequestParser.runningBytes(call.size());
        queue.add(command);
        size = queue.size();
    }

    /**
     * Checks that a command may be queued at this position of the {@code MULTI} block. The commands on keys run
     * together in one store transaction, and a command on a whole database, such as {@code DBSIZE}, runs outside that
     * transaction. A command on a whole database can therefore come before or after the commands on keys, but not
     * between them.
     *
     * <p>While keys are watched, {@code FLUSHDB} and {@code FLUSHALL} must not come before the commands on keys. The
     * watched keys are checked only in the store transaction, so an earlier flush would take effect even if a watched
     * key had changed.
     */
    private void checkPosition(QueuedCommand command) {
        CommandSpec spec = command.spec();
        if (command.isData()) {
            if (closedBy != null) {
                throw new CommandException("ERR Command not allowed inside a transaction after '" + closedBy
                        + "': send '" + closedBy + "' outside the transaction or as its last command");
            }
            hasData = true;
        } else if (command.isSeparate()) {
            if (++separateCommands > MAX_SEPARATE_COMMANDS) {
                throw new CommandException("ERR transaction too large: more than " + MAX_SEPARATE_COMMANDS
                        + " commands on the whole database or the server");
            }
            if (spec.categories().contains("keyspace")
                    && (hasData || (spec.writes() && !watches.keys().isEmpty()))) {
                closedBy = spec.name();
            }
        }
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
            queue = new ArrayList<>();
            watches = new Watches();
            bytes = 0;
            runningBytes = 0;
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
    Exec exec(Call call) {
        if (size < 0) {
            throw new CommandException("ERR EXEC without MULTI");
        }
        try {
            if (aborted) {
                throw new CommandException("EXECABORT Transaction discarded because of previous errors.");
            }
            checkAgain(call);
            return new Exec(queue, watches, bytes, call);
        } catch (CommandException refused) {
            call.client().database(call.database()); // Undoes a SELECT that the transaction has already run.
            throw refused;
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
        if (user != null && user.unrestricted() && user.allChannels()) {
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
        runningBytes = 0;
        hasData = false;
        separateCommands = 0;
        closedBy = null;
        aborted = false;
        size = -1;
    }
}
