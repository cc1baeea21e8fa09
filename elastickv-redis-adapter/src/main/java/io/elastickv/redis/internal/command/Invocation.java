package io.elastickv.redis.internal.command;

import io.elastickv.api.Bytes;
import io.elastickv.api.KeyInfo;
import io.elastickv.api.Transaction;
import io.elastickv.embedded.internal.collection.Keyspace;
import io.elastickv.embedded.internal.shared.HiddenKeys;
import io.elastickv.redis.internal.acl.User;
import io.elastickv.redis.internal.command.syntax.Arguments;
import io.elastickv.redis.internal.command.syntax.CommandException;
import io.elastickv.redis.internal.command.syntax.Databases;
import io.elastickv.redis.internal.resp.Reply;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/** One run of a {@link DataCommand}: the command's arguments, and its access to the keys. Not thread-safe. */
public final class Invocation extends Arguments {

    /** Stands for the empty key in the commands of a script. No entry is ever stored under this key. */
    private static final Bytes EMPTY_KEY = HiddenKeys.of(HiddenKeys.SETTING, 0, new byte[0]);

    private final Execution execution;
    private final int database;
    private final boolean resp3;

    /** The invocation of the script that called this command, or null if a client sent the command. */
    private final @Nullable Invocation script;

    /** The database of the commands that this invocation calls. {@code SELECT} in a script changes this field. */
    private int scriptDatabase;

    private Runnable scriptTimeCheck = () -> {};

    public Invocation(
            Execution execution, byte[][] arguments, int database, boolean resp3, @Nullable Invocation script) {
        super(arguments);
        this.execution = execution;
        this.database = database;
        this.resp3 = resp3;
        this.script = script;
        this.scriptDatabase = database;
    }

    @Override
    public int database() {
        return database;
    }

    @Override
    public Bytes storeKey(byte[] name) {
        return storeKey(database, name);
    }

    /** Returns the store key for a key name in any database. */
    public Bytes storeKey(int inDatabase, byte[] name) {
        Bytes key = script != null && name.length == 0 ? EMPTY_KEY : Databases.storeKey(inDatabase, name);
        execution.removeIfExpired(key);
        execution.noteIfAbsent(key);
        if (script != null) {
            execution.table().eviction().touch(key); // The client's node knows only the keys that the script declares.
        }
        return key;
    }

    /** Returns the keys and their values, including the changes of the earlier commands of the same request. */
    public Keyspace keyspace() {
        return execution.keyspace();
    }

    /**
     * Returns the store transaction that underlies {@link #keyspace()}. The keyspace buffers its changes until the end
     * of the request, so reads through the transaction do not see those changes. Prefer to write through the keyspace:
     * if the command fails with an exception, its writes to the keyspace are discarded, but its direct writes to the
     * transaction are kept.
     */
    public Transaction transaction() {
        return execution.transaction();
    }

    /** Returns whether the reply is for RESP3. A few commands nest their replies differently in RESP3. */
    public boolean resp3() {
        return resp3;
    }

    /** Returns the current Unix time in milliseconds, which is the same for all commands of a request. */
    public long nowMillis() {
        return execution.nowMillis(null);
    }

    /** Returns the time until the request's timeout, which is negative once the timeout has passed. */
    public Duration timeLeft() {
        return execution.timeLeft();
    }

    /**
     * Throws an exception if the request's timeout has passed, or if the calling script has reached its time limit. A
     * command must call this method regularly if its work can grow faster than the data that the command reads.
     */
    public void checkTime() {
        if (script != null) {
            script.scriptTimeCheck.run();
        }
        execution.checkTimeout();
    }

    /** Sets a further check that {@link #checkTime} makes in the commands that this invocation calls. */
    public void limitCalledCommands(Runnable timeCheck) {
        scriptTimeCheck = timeCheck;
    }

    /** Returns the approximate memory, in bytes, of the changes and the messages of the request so far. */
    public long uncommittedBytes() {
        return execution.uncommittedBytes();
    }

    /** Returns the source of random numbers for the command. */
    public RandomGenerator random() {
        return execution.random();
    }

    /**
     * Reports a keyspace notification, which is delivered if the request commits and the class is enabled.
     *
     * @param eventClass the letter of the event's class in the setting {@code notify-keyspace-events}
     */
    public void event(char eventClass, String event, Bytes storeKey) {
        execution.event(eventClass, event, storeKey);
    }

    /** Publishes a message, which is delivered if the request commits, and returns the number of receivers. */
    public long publish(byte[] channel, byte[] message, boolean sharded) {
        return execution.publish(channel, message, sharded);
    }

    /** Returns whether a script called the command. */
    public boolean inScript() {
        return script != null;
    }

    /** Returns whether the command may wait, which is not the case in {@code MULTI} and in scripts. */
    public boolean mayBlock() {
        return script == null && execution.request().mayBlock();
    }

    /** Returns the store key whose change made a blocked command run again, or null in the command's first attempt. */
    public @Nullable Bytes wokenBy() {
        return execution.request().wokenBy();
    }

    /**
     * Returns the reply with which a command waits for a change of one of the keys. If the command may not wait, the
     * result is {@code onTimeout}.
     *
     * @param timeoutMillis the maximum time to wait, or 0 to wait forever
     */
    public Reply block(List<Bytes> storeKeys, long timeoutMillis, Reply onTimeout) {
        return block(storeKeys, timeoutMillis, onTimeout, null);
    }

    /** Works like {@link #block(List, long, Reply)}, but the next attempt runs the command {@code retryArguments}. */
    public Reply block(List<Bytes> storeKeys, long timeoutMillis, Reply onTimeout, byte @Nullable [][] retryArguments) {
        if (!mayBlock()) {
            return onTimeout;
        }
        long[] versions = new long[storeKeys.size()];
        for (int i = 0; i < versions.length; i++) {
            versions[i] = transaction()
                    .metadata(storeKeys.get(i))
                    .map(KeyInfo::version)
                    .orElse(0L);
        }
        return new Reply.Blocked(storeKeys, versions, timeoutMillis, onTimeout, retryArguments);
    }

    /**
     * Runs a Redis command that a script has called. If the command is refused or fails in an ordinary way, such as
     * with {@code WRONGTYPE}, this method returns an error reply. An exception instead means that the whole run of the
     * script must end, for example because the store has failed. The caller must therefore not let the script catch the
     * exception.
     *
     * @param withResp3 whether the script expects the reply in the shape of RESP3
     * @param readOnly whether to refuse commands that write
     */
    public Reply invoke(byte[][] command, boolean withResp3, boolean readOnly) {
        CommandSpec spec = execution.table().find(command);
        if (spec == null) {
            String reason = execution.table().refusal(command);
            return Reply.error(reason != null ? reason : "ERR Unknown Redis command called from script");
        }
        if (!spec.accepts(command.length)) {
            return Reply.error("ERR Wrong number of args calling Redis command from script");
        }
        DataCommand code = spec.inScripts();
        if (code == null || spec.flags().contains("noscript")) {
            return Reply.error("ERR This Redis command is not allowed from script");
        }
        String denied = denied(spec, command);
        if (denied != null) {
            return Reply.error("ERR The user executing the script " + denied);
        }
        if (readOnly && (spec.writes() || spec.flags().contains("may_replicate"))) {
            return Reply.error("ERR Write commands are not allowed from read-only scripts.");
        }
        return execution.run(
                spec,
                in -> refusingEmptyKey(code, in),
                new Invocation(execution, command, scriptDatabase, withResp3, this));
    }

    /** Runs a command of a script. Such a command finds the empty key absent, and fails if it creates that key. */
    private static Reply refusingEmptyKey(DataCommand code, Invocation in) {
        Reply reply = code.run(in);
        if (in.keyspace().isChanged(EMPTY_KEY)) {
            throw Databases.invalid(in.database, new byte[0]);
        }
        return reply;
    }

    /**
     * Returns whether the ACL rules of the script's user allow a command.
     *
     * @throws CommandException if the command does not exist or has the wrong number of arguments
     */
    public boolean mayRun(byte[][] command) {
        CommandSpec spec = execution.table().find(command);
        if (spec == null) {
            throw new CommandException("ERR Invalid command passed to redis.acl_check_cmd()");
        }
        if (!spec.accepts(command.length)) {
            throw new CommandException("ERR Wrong number of args for redis.acl_check_cmd()");
        }
        return denied(spec, command) == null;
    }

    private @Nullable String denied(CommandSpec spec, byte[][] command) {
        User user = execution.user();
        return user == null ? null : Permissions.deniedInScript(user, spec, command);
    }

    /** Selects the database for the remaining commands of the script that called this command. */
    public void select(int index) {
        Objects.requireNonNull(script).scriptDatabase = index;
    }

    public Execution execution() {
        return execution;
    }
}
