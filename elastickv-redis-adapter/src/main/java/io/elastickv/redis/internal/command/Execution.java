package io.elastickv.redis.internal.command;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.elastickv.api.Bytes;
import io.elastickv.api.Expiry;
import io.elastickv.api.KeyInfo;
import io.elastickv.api.Limits;
import io.elastickv.api.Transaction;
import io.elastickv.embedded.internal.collection.EvictionMarks;
import io.elastickv.embedded.internal.collection.HeapLimits;
import io.elastickv.embedded.internal.collection.Keyspace;
import io.elastickv.embedded.internal.collection.WrongTypeException;
import io.elastickv.embedded.internal.shared.CallMemory;
import io.elastickv.embedded.internal.shared.NodeInternals;
import io.elastickv.redis.internal.acl.AclRules;
import io.elastickv.redis.internal.acl.User;
import io.elastickv.redis.internal.command.leader.LeaderRequest;
import io.elastickv.redis.internal.command.leader.Watches;
import io.elastickv.redis.internal.command.syntax.CommandException;
import io.elastickv.redis.internal.resp.Replies;
import io.elastickv.redis.internal.resp.Reply;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.ThreadLocalRandom;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Runs the commands of a {@link LeaderRequest} in one attempt of a store transaction. Not thread-safe.
 *
 * <p>The commands change only a {@link Keyspace}, which writes nothing to the transaction until {@link #commit} is
 * called. Commands normally fail before they change anything. If a command does throw after a change, this class drops
 * the keyspace and runs all commands again, skipping the failed command. The clock and the random numbers are the same
 * in each such pass, so the commands before the failed one behave as they did before.
 */
public final class Execution {

    /** The maximum number of commands in a request that may fail after they have changed something. */
    private static final int MAX_UNDONE_COMMANDS = 16;

    /** The maximum total size of the strings that the commands may copy. The limit keeps a pass to about one second. */
    private static final long MAX_COPIED_BYTES = 1L << 30;

    /** A reply of at most this size needs no more memory than the command that caused the reply. */
    private static final long SMALL_REPLY_BYTES = 64;

    /**
     * The maximum memory that the uncommitted changes of one request may occupy. This limit is higher than the size
     * limit of a commit, because the changes can be larger in memory than in the final commit. Each key has an overhead
     * in memory, and a value that one command writes may be deleted by a later command before the commit.
     */
    private static final long MAX_UNCOMMITTED_BYTES = 3L * Limits.MAX_BATCH_BYTES;

    /** The number of changed keys above which a commit starts only if most of the timeout is left. */
    private static final int LARGE_COMMIT_KEYS = 25_000;

    /** The memory that a message needs until the commit, in addition to its channel and its contents. */
    private static final int MESSAGE_OVERHEAD_BYTES = 100;

    static final String TOO_LARGE = "ERR transaction too large: replies of more than " + Reply.MAX_BYTES
            + " bytes, or parts of values changed too often: not applied";

    /** Ends a pass over the commands. The exception is not a {@link CommandException}, so no script can catch it. */
    private static final class Abort extends RuntimeException {
        private static final long serialVersionUID = 1L;

        /** @param error the error that the whole request fails with, or null to start another pass */
        Abort(@Nullable String error) {
            super(error, null, false, false);
        }
    }

    /** A command that failed after it had changed something, and the command's error. */
    @SuppressWarnings("ArrayRecordComponent") // Instances are never compared.
    private record Undone(byte[][] arguments, Reply error) {}

    private final CommandTable table;
    private final LeaderRequest request;
    private final Transaction transaction;
    private final List<Bytes> declaredKeys;
    private final InstantSource clock;
    private final Duration timeout;
    private final boolean notifiesOfNewKeys;
    private final long startNanos = System.nanoTime();
    private final long seed = ThreadLocalRandom.current().nextLong();

    /** The commands that later passes skip. The map's key is the command's {@link #position}. */
    private final Map<Long, Undone> undone = new HashMap<>();

    private int halfwayFailures;

    private long nowMillis = -1;
    private @Nullable User user;

    // The remaining fields belong to the current pass.
    private Keyspace keyspace;
    private SplittableRandom random = new SplittableRandom(seed);
    private Messaging.@Nullable Outbox outbox;

    /** The keys to which a command has given an absolute expiry time, which may have passed already. */
    private final Set<Bytes> expiring = new HashSet<>();

    /** The keys that did not exist when a command named them. Empty unless {@link #notifiesOfNewKeys} is true. */
    private final Set<Bytes> absent = new HashSet<>();

    /**
     * Identifies the next command: the index of the step in the upper half, and a count of its commands below. The
     * value is negative before the first pass.
     */
    private long position = -1;

    private FullNodeRules fullNodeRules = new FullNodeRules();
    private Lookups lookups = new Lookups();

    private long messages;
    private long messageBytes;
    private long copiedBytes;
    private long readBytes;
    private long readHeapBytes;

    /** The keys whose strings the commands have read or written. */
    private final Set<Bytes> stringsInMemory = new HashSet<>();

    Execution(
            CommandTable table,
            LeaderRequest request,
            Transaction transaction,
            List<Bytes> declaredKeys,
            InstantSource clock,
            Duration timeout) {
        this.table = table;
        this.request = request;
        this.transaction = transaction;
        this.declaredKeys = declaredKeys;
        this.clock = clock;
        this.timeout = timeout;
        Messaging messaging = table.messaging();
        this.notifiesOfNewKeys = messaging != null && messaging.notifiesOfNewKeys();
        this.keyspace = newKeyspace();
    }

    private Keyspace newKeyspace() {
        return new Keyspace(transaction, () -> ThreadLocalRandom.current().nextLong(), request.thresholds());
    }

    /**
     * Runs the commands without writing to the transaction. Returns an array with the reply of each command, a null
     * array if a watched key has changed, or an error if the whole request fails.
     */
    Reply execute() {
        for (Map.Entry<Bytes, Watches.Seen> watched : request.watched().entrySet()) {
            if (!Watches.Seen.of(transaction.metadata(watched.getKey())).equals(watched.getValue())) {
                return Replies.NULL_ARRAY;
            }
        }
        Reply reply = transaction instanceof NodeInternals.InternalTransaction internal
                ? internal.withBatchedReads(this::runPasses)
                : runPasses();
        // A commit that times out has an unknown outcome. A large commit takes up to twice as long as the commands.
        if (keyspace.changeCount() > LARGE_COMMIT_KEYS
                && timeLeft().compareTo(timeout.dividedBy(3).multipliedBy(2)) < 0
                && keyspace.changedKeys().size() > LARGE_COMMIT_KEYS) {
            discardPass();
            return Reply.error("ERR too many keys to commit within the timeout of " + timeout.toMillis()
                    + " ms: not applied; change fewer keys at a time, or raise the timeout");
        }
        return reply;
    }

    /** Runs the commands from the start. This method may be called again if the transaction's reads were wrong. */
    private Reply runPasses() {
        undone.clear();
        halfwayFailures = 0;
        while (true) {
            if (position >= 0) {
                discardPass();
            }
            try {
                return pass();
            } catch (Abort abort) {
                if (abort.getMessage() != null) {
                    discardPass();
                    return Reply.error(abort.getMessage());
                }
            }
        }
    }

    private void discardPass() {
        keyspace = newKeyspace();
        random = new SplittableRandom(seed);
        outbox = null;
        messageBytes = 0;
        fullNodeRules = new FullNodeRules();
        lookups = new Lookups();
        expiring.clear();
        absent.clear();
        stringsInMemory.clear();
        readBytes = 0;
        readHeapBytes = 0;
        copiedBytes = 0;
    }

    /** Writes the changes and the messages of the commands to the transaction. */
    void commit() {
        fullNodeRules.applyTo(transaction);
        EvictionMarks.markWrites(transaction, table.eviction().minMarkedBytes());
        keyspace.flush();
        if (outbox != null) {
            outbox.flush();
        }
    }

    private Reply pass() {
        List<Reply> replies = new ArrayList<>(request.steps().size());
        long replyBytes = 0;
        long collectionReplyBytes = 0;
        for (LeaderRequest.Step step : request.steps()) {
            if (collectionReplyBytes > HeapLimits.RESULT_BYTES) {
                throw new Abort("ERR transaction too large: replies of more than " + HeapLimits.RESULT_BYTES
                        + " bytes from collections: not applied; ask for fewer elements");
            }
            position = (long) replies.size() << Integer.SIZE;
            CommandSpec spec = table.resolve(step.arguments());
            DataCommand code = Objects.requireNonNull(spec.dataCommand());
            Reply reply = run(spec, code, new Invocation(this, step.arguments(), step.database(), step.resp3(), null));
            long weight = reply.weight();
            replyBytes += weight;
            if (CommandRunner.STRING_GROUPS.contains(spec.group())) {
                CallMemory.charge(2 * weight); // For the encoding. ReplyBudget counts the replies from collections.
            }
            if (weight > SMALL_REPLY_BYTES && !CommandRunner.STRING_GROUPS.contains(spec.group())) {
                collectionReplyBytes += weight;
            }
            if (replyBytes > Reply.MAX_BYTES) {
                throw new Abort(
                        request.mayBlock()
                                ? "ERR reply of more than " + Reply.MAX_BYTES
                                        + " bytes: not applied; ask for fewer elements"
                                : TOO_LARGE);
            }
            replies.add(reply);
        }
        return Reply.array(replies);
    }

    /** Runs a command of the request or of a script, and converts the command's failure to an error reply. */
    Reply run(CommandSpec spec, DataCommand code, Invocation invocation) {
        long command = position++;
        Undone skipped = undone.isEmpty() ? null : undone.get(command);
        // A script can call other commands in a later pass, because KEYS may list keys that were created in between.
        if (skipped != null && Arrays.deepEquals(skipped.arguments(), invocation.arguments())) {
            return skipped.error();
        }
        checkTimeout();
        if (transaction instanceof NodeInternals.InternalTransaction internal) {
            internal.step();
        }
        CallMemory memory = CallMemory.current();
        if (memory != null) {
            memory.nextCommand();
        }
        long changesBefore = changeCount();
        try {
            long uncommittedBefore = uncommittedBytes();
            Reply reply = code.run(invocation);
            fullNodeRules.ran(spec, invocation.inScript(), changeCount() != changesBefore);
            lookups.count(spec, invocation, reply);
            CallMemory.charge(Math.max(0, uncommittedBytes() - uncommittedBefore));
            if (uncommittedBytes() > MAX_UNCOMMITTED_BYTES) {
                throw new Abort("ERR transaction too large: writes more than " + Limits.MAX_BATCH_BYTES
                        + " bytes: not applied; split the transaction");
            }
            return reply;
        } catch (CommandException | WrongTypeException failure) {
            Reply error = ErrorReplies.replyTo(failure);
            if (changeCount() == changesBefore) {
                return error;
            }
            undone.put(command, new Undone(invocation.arguments(), error));
            throw new Abort(
                    ++halfwayFailures <= MAX_UNDONE_COMMANDS
                            ? null
                            : "ERR more than " + MAX_UNDONE_COMMANDS + " commands failed halfway: not applied: "
                                    + failure.getMessage());
        }
    }

    /** Records that a command has read a string, and fails the request if the stored strings take too much memory. */
    public void read(Bytes key, long bytes) {
        // Each read of a paged string assembles a new array, whereas all reads of another string share one array.
        if (stringsInMemory.add(key) || keyspace.isPagedString(key)) {
            readBytes += bytes;
            readHeapBytes += HeapLimits.ofArray(bytes);
        }
        if (readHeapBytes > Reply.MAX_BYTES) {
            throw new Abort("ERR transaction too large: reads values of more than " + Reply.MAX_BYTES
                    + " bytes of heap: not applied");
        }
        if (readBytes > Limits.MAX_RESULT_BYTES) {
            throw new Abort("ERR transaction too large: reads values of more than " + Limits.MAX_RESULT_BYTES
                    + " bytes: not applied");
        }
    }

    /** Records that a command has written a string, and fails the request if the commands have copied too much. */
    public void written(Bytes key, long bytes) {
        stringsInMemory.add(key);
        copiedBytes += bytes;
        if (copiedBytes > MAX_COPIED_BYTES) {
            throw new Abort(TOO_LARGE);
        }
    }

    /**
     * Records that a command has set the expiry of a key. An absolute expiry time may already lie in the past, which
     * the store normally detects when the request commits. However, a later command of the same request must already
     * see such a key as deleted. This method therefore remembers the key, so that {@link #removeIfExpired} can check
     * the time if a later command uses the key.
     */
    public void expirySet(Bytes key, Expiry expiry) {
        if (expiry instanceof Expiry.At) {
            expiring.add(key);
        }
    }

    /** Deletes a key if an earlier command of the request has given the key an expiry time in the past. */
    public void removeIfExpired(Bytes key) {
        if (!expiring.isEmpty()
                && expiring.remove(key)
                && keyspace.expiry(key) instanceof Expiry.At at
                && at.instant().toEpochMilli() <= nowMillis(key)) {
            keyspace.delete(key);
        }
    }

    /**
     * Returns the time of the request, preferably by the store's clock. A transaction cannot read that clock directly,
     * but a stored key with an expiry reveals the time: a key that expires at 12:05 and has 5 minutes left was read at
     * 12:00. If the request has no such key, the time comes from this node's clock.
     *
     * @param hint a key to examine before the declared keys, or null
     */
    public long nowMillis(@Nullable Bytes hint) {
        if (nowMillis < 0 && hint != null) {
            nowMillis = storeTime(hint);
        }
        for (int i = 0; nowMillis < 0 && i < declaredKeys.size(); i++) {
            nowMillis = storeTime(declaredKeys.get(i));
        }
        if (nowMillis < 0) {
            nowMillis = clock.millis();
        }
        return nowMillis;
    }

    private long storeTime(Bytes key) {
        KeyInfo info = transaction.metadata(key).orElse(null);
        return info == null || info.expiresAt().isEmpty() || info.timeToLive().isEmpty()
                ? -1
                : info.expiresAt().get().toEpochMilli()
                        - info.timeToLive().get().toMillis();
    }

    /** Records that a command uses a key, so that {@link #event} can tell whether the command has created the key. */
    void noteIfAbsent(Bytes key) {
        if (notifiesOfNewKeys && !keyspace.exists(key)) {
            absent.add(key);
        }
    }

    /** Reports an event. The first event of a key that a command has created is preceded by the event {@code new}. */
    void event(char eventClass, String event, Bytes storeKey) {
        if (absent.remove(storeKey) && keyspace.exists(storeKey)) {
            event('n', "new", storeKey);
        }
        if (table.messaging() != null && outbox().event(eventClass, event, storeKey)) {
            messages++;
            messageBytes += MESSAGE_OVERHEAD_BYTES + storeKey.length();
        }
    }

    long publish(byte[] channel, byte[] message, boolean sharded) {
        messages++;
        messageBytes += MESSAGE_OVERHEAD_BYTES + channel.length + message.length;
        return outbox().publish(channel, message, sharded);
    }

    private Messaging.Outbox outbox() {
        if (outbox == null) {
            outbox = Objects.requireNonNull(table.messaging()).open(transaction);
        }
        return outbox;
    }

    /** Returns the permissions that restrict scripts, or null if scripts may do anything. */
    @Nullable
    User user() {
        if (user == null && !request.rules().isEmpty()) {
            user = AclRules.parse("script", new String(request.rules().getBytes(ISO_8859_1), UTF_8));
        }
        return user;
    }

    /** Fails the request if its commands have run for so long that the client has already received a timeout. */
    void checkTimeout() {
        if (timeLeft().isNegative()) {
            throw new Abort("ERR the commands ran longer than the timeout of " + timeout.toMillis()
                    + " ms: not applied; do less work at a time");
        }
    }

    Duration timeLeft() {
        return timeout.minusNanos(System.nanoTime() - startNanos);
    }

    long uncommittedBytes() {
        return keyspace.unflushedBytes() + messageBytes;
    }

    long changeCount() {
        return keyspace.changeCount() + messages;
    }

    Lookups lookups() {
        return lookups;
    }

    CommandTable table() {
        return table;
    }

    LeaderRequest request() {
        return request;
    }

    Transaction transaction() {
        return transaction;
    }

    Keyspace keyspace() {
        return keyspace;
    }

    RandomGenerator random() {
        return random;
    }
}
