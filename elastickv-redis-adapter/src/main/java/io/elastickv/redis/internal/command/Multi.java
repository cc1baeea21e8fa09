package io.elastickv.redis.internal.command;

import io.elastickv.api.Bytes;
import io.elastickv.api.KeySlot;
import io.elastickv.api.Limits;
import io.elastickv.redis.internal.acl.User;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/**
 * What a connection prepares until {@code EXEC}: the keys that it watches and, since {@code MULTI}, its commands.
 * Confined to the connection's event loop, except {@link #size()}.
 */
public final class Multi {

    private static final Set<String> NEVER_QUEUED = Set.of("multi", "exec", "discard", "watch", "quit", "reset");

    /**
     * The memory that commands and watched keys may have, which for small commands is several times what was sent: some
     * 200,000 of them. What a transaction writes may have half of it: that is one batch of the store.
     */
    static final long MAX_BYTES = 2L * Limits.MAX_BATCH_BYTES;

    private Watches watches = new Watches();
    private List<QueuedCommand> queue = new ArrayList<>();
    private long bytes;
    /** Of the first key; -1 while there is none. */
    private int slot = -1;

    private boolean crossSlot;
    private boolean spoiled;
    private volatile int size = -1;

    /** The number of commands queued; -1 outside a transaction. May be called from any thread. */
    public int size() {
        return size;
    }

    /** Whether the command is to be queued, not run. */
    public boolean takes(CommandSpec spec) {
        return size >= 0 && !NEVER_QUEUED.contains(spec.fullName());
    }

    /**
     * Queues a command.
     *
     * @param keys the command's
     * @param commandBytes the memory that it holds
     * @throws CommandException if it can't be part of a transaction
     */
    public void add(CommandSpec spec, Call call, Bytes[] keys, long commandBytes) {
        if (!spec.inTransactions()) {
            throw new CommandException("ERR Command not allowed inside a transaction");
        }
        CommandSpec.checkSameSlot(keys);
        if (spoiled) {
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
     * A command was refused when it arrived: a transaction that lacks one must not run.
     *
     * @return what the client is told
     */
    public CommandException refused(byte[] command, CommandException error) {
        if (Ascii.equal(command, "exec")) {
            discard();
            String reason = String.valueOf(error.getMessage());
            return new CommandException("EXECABORT Transaction discarded because of: "
                    + (reason.startsWith("ERR ") ? reason.substring(4) : reason));
        }
        if (size >= 0) {
            spoiled = true;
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

    /** Adds keys; what they are now is to be read into the result. */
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

    /** Ends the transaction, whatever comes of it; {@code call} is the {@code EXEC}. */
    Transaction exec(Call call, Server server, Retry retry) {
        if (size < 0) {
            throw new CommandException("ERR EXEC without MULTI");
        }
        try {
            if (crossSlot) {
                throw new CommandException(Failures.CROSS_SLOT);
            }
            if (spoiled) {
                throw new CommandException("EXECABORT Transaction discarded because of previous errors.");
            }
            checkAgain(call);
            return new Transaction(queue, watches, bytes, call, server, retry);
        } finally {
            discard();
        }
    }

    /** The user's rules may have been loaded anew since the commands were queued. */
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

    /** Forgets everything: commands and watched keys. */
    public void discard() {
        watches = new Watches();
        queue = new ArrayList<>();
        bytes = 0;
        slot = -1;
        crossSlot = false;
        spoiled = false;
        size = -1;
    }
}
