package io.elastickv.redis.internal.server;

import io.elastickv.api.Bytes;
import io.elastickv.redis.internal.acl.User;
import io.elastickv.redis.internal.command.Call;
import io.elastickv.redis.internal.command.ClientState;
import io.elastickv.redis.internal.command.CommandRunner;
import io.elastickv.redis.internal.command.CommandSpec;
import io.elastickv.redis.internal.command.EvictableKeys;
import io.elastickv.redis.internal.command.Handler;
import io.elastickv.redis.internal.resp.Reply;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * One command in a connection's pipeline. The object exists from the command's arrival until the reply has been
 * written. Only {@link #reply} and {@link #runSeparately} may be called from any thread. All other methods run on the
 * connection's event loop.
 */
final class PendingCall extends Call {

    private static final Bytes[] NO_KEYS = new Bytes[0];

    private final CommandPipeline pipeline;
    private final int database;
    private final @Nullable User user;
    private long requestBytes;

    /** The requested command, or null if the command does not exist. */
    @Nullable
    CommandSpec spec;

    /** The handler that executes the command. */
    @Nullable
    Handler handler;

    /** The keys that the command accesses. The array is empty if the command was rejected. */
    Bytes[] keys = NO_KEYS;

    /** The calls that wait for this call, or null if there are none. */
    @Nullable
    List<PendingCall> dependants;
    /** The number of calls that this call is waiting for. */
    int blockers;

    /** The action to run after the reply has been written, or null if there is none. */
    @Nullable
    Runnable afterReply;

    /** The error that the call gets instead of running, because an earlier command has failed. Null otherwise. */
    @Nullable
    Reply refusal;

    /** Whether the call was passed to the connection's {@link Schedule}. */
    boolean scheduled;
    /** Whether the call must not be combined with other calls. */
    boolean separate;

    /** The memory of the call and its reply. Set together with {@link #reply}. */
    long replyBytes;

    /** The bytes that the call has added to the adapter's unfinished commands. */
    long runningBytes;

    /** The bytes that the call has added to the connection's {@link KeptMemory}. */
    long keptBytes;

    boolean started;
    /** Whether the command was rejected on arrival. */
    boolean refused;
    /** Whether the command was queued for {@code EXEC}. */
    boolean queued;

    private long startNanos;
    private long nanos;
    boolean done;
    boolean resp3;
    boolean suppressed;
    boolean closeAfter;

    /**
     * The reply. The thread that completes the call sets this field once, and then passes the call to the connection's
     * {@link CommandPipeline}. The event loop reads the field only after this handover.
     */
    @Nullable
    Reply reply;

    /** The next call in the pipeline's list of completed calls. */
    @Nullable
    PendingCall next;

    PendingCall(CommandPipeline pipeline, byte[][] arguments) {
        super(arguments);
        this.pipeline = pipeline;
        this.database = pipeline.client().database();
        this.user = pipeline.client().user();
        long bytes = 64;
        for (byte[] argument : arguments) {
            bytes += argument.length + 32L;
        }
        this.requestBytes = bytes;
    }

    long requestBytes() {
        return requestBytes;
    }

    /**
     * Adds {@code bytes} to the memory that is accounted to this call. An {@code EXEC} call uses this method to account
     * for the commands that its transaction has queued.
     */
    void hold(long bytes) {
        requestBytes += bytes;
    }

    /**
     * Drops the call's arguments, keys and handler, which are not needed once the call has a reply. Returns the number
     * of bytes that were accounted to the request.
     */
    long release() {
        long released = requestBytes;
        requestBytes = 0;
        keys = NO_KEYS;
        handler = null;
        forget();
        return released;
    }

    /** Starts the call's own handler. */
    void run() {
        start();
        try {
            Objects.requireNonNull(handler).handle(this);
        } catch (RuntimeException failure) {
            fail(failure);
        }
    }

    /** Starts several calls with a handler that runs them together. */
    static void runAll(List<PendingCall> calls, CommandSpec.GroupHandler handler) {
        calls.forEach(PendingCall::start);
        try {
            handler.handle(calls);
        } catch (RuntimeException failure) {
            calls.forEach(call -> call.fail(failure));
        }
    }

    private void start() {
        started = true;
        if (spec != null) {
            EvictableKeys.touch(runner().eviction(), spec, keys);
        }
        startNanos = System.nanoTime();
    }

    /** Returns the time in nanoseconds between the start of the call and the moment when the reply was set. */
    long nanos() {
        return nanos;
    }

    @Override
    public ClientState client() {
        return pipeline.client();
    }

    @Override
    public int database() {
        return database;
    }

    @Override
    public @Nullable User user() {
        return user;
    }

    @Override
    public boolean resp3() {
        return resp3;
    }

    @Override
    public CommandRunner runner() {
        return pipeline.runner();
    }

    @Override
    public void whenWritten(Runnable action) {
        afterReply = action;
    }

    @Override
    public void reply(Reply value) {
        if (reply == null) {
            replyBytes = ReplyBacklog.CALL_BYTES + value.weight();
            reply = pipeline.backlog().arrived(value, replyBytes);
            nanos = started ? System.nanoTime() - startNanos : 0;
            pipeline.ended(this);
        }
    }

    @Override
    public void runSeparately() {
        separate = true;
        pipeline.ended(this);
    }

    void dependsOn(PendingCall earlier) {
        List<PendingCall> list = earlier.dependants;
        if (list == null) {
            list = new ArrayList<>(2);
            earlier.dependants = list;
        }
        list.add(this);
        blockers++;
    }
}
