package io.elastickv.redis.internal.command.string;

import io.elastickv.api.AsyncKeyValueStore;
import io.elastickv.api.Bytes;
import io.elastickv.api.Condition;
import io.elastickv.api.Expiry;
import io.elastickv.api.KeySlot;
import io.elastickv.api.Limits;
import io.elastickv.api.MultiGetResult;
import io.elastickv.api.PutOptions;
import io.elastickv.api.Transaction;
import io.elastickv.api.VersionedValue;
import io.elastickv.api.WriteResult;
import io.elastickv.embedded.internal.collection.Head;
import io.elastickv.embedded.internal.collection.HeapLimits;
import io.elastickv.embedded.internal.collection.ValueType;
import io.elastickv.redis.internal.command.Call;
import io.elastickv.redis.internal.command.CommandTable;
import io.elastickv.redis.internal.command.DerivedCall;
import io.elastickv.redis.internal.command.EvictableKeys;
import io.elastickv.redis.internal.command.Family;
import io.elastickv.redis.internal.command.Futures;
import io.elastickv.redis.internal.command.Handler;
import io.elastickv.redis.internal.command.Invocation;
import io.elastickv.redis.internal.command.Strings;
import io.elastickv.redis.internal.command.key.ExpiryCommands;
import io.elastickv.redis.internal.command.key.KeyCommands;
import io.elastickv.redis.internal.command.syntax.Arguments;
import io.elastickv.redis.internal.command.syntax.CommandException;
import io.elastickv.redis.internal.memory.ReplyMemory;
import io.elastickv.redis.internal.memory.WorkMemory;
import io.elastickv.redis.internal.resp.Replies;
import io.elastickv.redis.internal.resp.Reply;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/** Implements the commands that read or write whole values, such as {@code GET}, {@code SET} and {@code MSET}. */
public final class StringCommands {

    private static final PutOptions IF_ABSENT = PutOptions.defaults().when(Condition.absent());

    /** The limit on the heap that the values of one {@code MGET} occupy. The reply does not copy the values. */
    private static final long MAX_MGET_BYTES = Math.max(HeapLimits.PAGE_BYTES, ReplyMemory.HEAP.maxBytes());

    private final InstantSource clock;

    public StringCommands(InstantSource clock) {
        this.clock = clock;
    }

    public void define(CommandTable table) {
        Family strings = Family.strings(table);
        strings.add("get", 2, "1.0.0", "readonly fast", "RO access")
                .doc("Reads a key.", "key")
                .runs(in -> Reply.bulkOrNull(Strings.get(in, in.key(1))))
                .shortcut(StringCommands::getDirectly)
                .mergesAll(call -> true, calls -> replyToAll(calls, calls.get(0), StringCommands::getDirectly));
        strings.add("set", -3, "1.0.0", "write denyoom")
                .key(1, 0, 1, "RW access update variable_flags", "RW and ACCESS due to the optional `GET` argument")
                .doc(
                        "Writes a key, optionally with a condition and an expiry.",
                        "key value [NX|XX] [GET] [EX seconds|PX milliseconds|EXAT unix-time-seconds"
                                + "|PXAT unix-time-milliseconds|KEEPTTL]")
                .runs(this::set)
                .shortcut(this::setDirectly)
                .mergesAll(
                        call -> call.size() == 3 && call.raw(2).length <= Limits.MAX_VALUE_BYTES,
                        calls -> replyToAll(calls, calls.get(calls.size() - 1), this::setDirectly));
        strings.add("getdel", 2, "6.2.0", "write fast", "RW access delete")
                .doc("Deletes a key and returns its previous value.", "key")
                .runs(StringCommands::getDel);
        strings.add("getex", -2, "6.2.0", "write fast")
                .key(1, 0, 1, "RW access update", "RW and UPDATE because it changes the TTL")
                .doc(
                        "Reads a key and changes when it expires.",
                        "key [EX seconds|PX milliseconds|EXAT unix-time-seconds|PXAT unix-time-milliseconds|PERSIST]")
                .runs(this::getEx);
        strings.add("getset", 3, "1.0.0", "write denyoom fast", "RW access update")
                .doc("Writes a key and returns its previous value.", "key value")
                .runs(StringCommands::getSet);
        strings.add("setnx", 3, "1.0.0", "write denyoom fast", "OW insert")
                .doc("Writes a key if it does not exist.", "key value")
                .runs(in -> Reply.integer(setAll(in, "setnx", true)))
                .shortcut(call ->
                        call.reply(put(call, call.store(), 2, IF_ABSENT), result -> Reply.integer(result.applied())));
        strings.add("setex", 4, "2.0.0", "write denyoom", "OW update")
                .doc("Writes a key that expires after some seconds.", "key seconds value")
                .runs(in -> setWithExpiry(in, true, "setex"))
                .shortcut(call -> setWithExpiryDirectly(call, true, "setex"));
        strings.add("psetex", 4, "2.6.0", "write denyoom", "OW update")
                .doc("Writes a key that expires after some milliseconds.", "key milliseconds value")
                .runs(in -> setWithExpiry(in, false, "psetex"))
                .shortcut(call -> setWithExpiryDirectly(call, false, "psetex"));
        strings.add("mget", -2, "1.0.0", "readonly fast")
                .key(1, -1, 1, "RO access")
                .tips("request_policy:multi_shard")
                .complexity("O(N) where N is the number of keys to retrieve.")
                .doc("Reads several keys, which may be in different slots.", "key [key ...]")
                .runs(StringCommands::mGet)
                .shortcut(StringCommands::mGetDirectly);
        strings.add("mset", -3, "1.0.1", "write denyoom")
                .key(1, -1, 2, "OW update")
                .tips("request_policy:multi_shard response_policy:all_succeeded")
                .complexity("O(N) where N is the number of keys to set.")
                .doc("Atomically writes keys.", "key value [key value ...]")
                .runs(in -> {
                    setAll(in, "mset", false);
                    return Replies.OK;
                })
                .shortcut(StringCommands::mSetDirectly);
        strings.add("msetnx", -3, "1.0.1", "write denyoom")
                .key(1, -1, 2, "OW insert")
                .tips("request_policy:multi_shard response_policy:agg_min")
                .complexity("O(N) where N is the number of keys to set.")
                .doc("Atomically writes keys if none of them exists.", "key value [key value ...]")
                .runs(in -> Reply.integer(setAll(in, "msetnx", true)));
    }

    /** Writes an argument as the new value of the key in the first argument. */
    private static CompletableFuture<WriteResult> put(
            Call call, AsyncKeyValueStore store, int index, PutOptions options) {
        Bytes key = call.key(1);
        return EvictableKeys.put(call.runner().eviction(), store, key, Strings.stored(key, call.raw(index)), options);
    }

    /** A value for which there is no room is dropped at once, and is read again when the clients have read replies. */
    private static void getDirectly(Call call) {
        Bytes key = call.key(1);
        Reply leased = call.runner().getUnderLease(key);
        if (leased != null) {
            call.reply(leased);
            return;
        }
        Futures.whenDone(call.runner().directStore().get(key), (found, failure) -> {
            if (failure != null) {
                call.fail(failure);
            } else if (found.isEmpty()
                    || WorkMemory.HEAP.hasRoomFor(found.get().value().length())) {
                replyWith(call, key, found);
            } else {
                getInTurn(call, key);
            }
        });
    }

    private static void getInTurn(Call call, Bytes key) {
        CompletableFuture<Boolean> replied = WorkMemory.HEAP.startInTurn(
                Long.MAX_VALUE,
                call.client().server().timeout(),
                memory -> call.store().get(key).thenApply(found -> {
                    replyWith(call, key, found);
                    return true;
                }));
        call.forwardFailure(replied);
    }

    private static void replyWith(Call call, Bytes key, Optional<VersionedValue> found) {
        try {
            int pagedBytes = Strings.pagedLength(key, found.orElse(null));
            if (pagedBytes > 0) {
                call.reply(call.runner().readPaged(call, List.of(key), pagedBytes));
            } else {
                call.reply(Reply.bulkOrNull(Strings.of(key, found)));
            }
        } catch (Throwable thrown) {
            call.fail(thrown);
        }
    }

    /** Runs one of several merged calls, and sends its reply to all of them. */
    private static void replyToAll(List<? extends Call> calls, Call representative, Handler handler) {
        handler.handle(new DerivedCall(
                representative,
                representative.arguments(),
                representative.database(),
                reply -> calls.forEach(call -> call.reply(reply))));
    }

    private Reply set(Invocation in) {
        SetOptions options = SetOptions.ofSet(in);
        Expiry expiry = options.expiry(in, "set", clock);
        Bytes key = in.key(1);
        Reply previous = options.get ? Reply.bulkOrNull(Strings.get(in, key)) : Replies.NULL;
        if ((options.ifAbsent || options.ifPresent) && in.keyspace().exists(key) != options.ifPresent) {
            return previous;
        }
        Strings.put(in, key, in.raw(2), expiry, "set");
        if (options.changesExpiry()) {
            in.event('g', "expire", key);
        }
        return options.get ? previous : Replies.OK;
    }

    private void setDirectly(Call call) {
        if (call.size() == 3) {
            call.reply(put(call, call.runner().directStore(), 2, PutOptions.defaults()), result -> Replies.OK);
            return;
        }
        SetOptions options = SetOptions.ofSet(call);
        if (options.get) {
            call.runAtLeader(); // The key must stay unchanged if it holds a collection.
            return;
        }
        PutOptions put = options.put(options.expiry(call, "set", clock));
        call.reply(put(call, call.store(), 2, put), result -> result.applied() ? Replies.OK : Replies.NULL);
    }

    private Reply setWithExpiry(Invocation in, boolean seconds, String command) {
        Expiry expiry = SetOptions.expiry(in.integer(2), seconds, false, command, clock);
        Bytes key = in.key(1);
        Strings.put(in, key, in.raw(3), expiry, "set");
        in.event('g', "expire", key);
        return Replies.OK;
    }

    private void setWithExpiryDirectly(Call call, boolean seconds, String command) {
        Expiry expiry = SetOptions.expiry(call.integer(2), seconds, false, command, clock);
        PutOptions options = PutOptions.defaults().expiry(expiry);
        call.reply(put(call, call.store(), 3, options), result -> Replies.OK);
    }

    private static Reply getDel(Invocation in) {
        Bytes key = in.key(1);
        byte[] value = Strings.get(in, key);
        KeyCommands.delete(in, key);
        return Reply.bulkOrNull(value);
    }

    private static Reply getSet(Invocation in) {
        Bytes key = in.key(1);
        byte[] value = Strings.get(in, key);
        Strings.put(in, key, in.raw(2), Expiry.never(), "set");
        return Reply.bulkOrNull(value);
    }

    private Reply getEx(Invocation in) {
        SetOptions options = SetOptions.ofGetEx(in);
        Bytes key = in.key(1);
        byte[] value = Strings.get(in, key);
        // As in Redis, an invalid expiry time is an error only if the key exists.
        if (value != null && options.changesExpiry()) {
            Expiry expiry = options.expiry(in, "getex", clock);
            if (expiry instanceof Expiry.Never) {
                ExpiryCommands.persist(in, key);
            } else {
                ExpiryCommands.setExpiry(in, key, expiry);
            }
        }
        return Reply.bulkOrNull(value);
    }

    private static Reply mGet(Invocation in) {
        List<Reply> values = new ArrayList<>(in.size() - 1);
        for (int i = 1; i < in.size(); i++) {
            Bytes key = in.key(i);
            values.add(Reply.bulkOrNull(in.keyspace().type(key) == ValueType.STRING ? Strings.get(in, key) : null));
        }
        return Reply.array(values);
    }

    private static void mGetDirectly(Call call) {
        if (call.size() == 2) {
            readDirectly(call);
        } else {
            call.versions().handleWhenVersionLearned(call, StringCommands::readDirectly);
        }
    }

    /**
     * Answers {@code MGET} with plain reads where possible, instead of with a transaction. The result of the first read
     * is the reply if the store read all keys atomically. That result is also used, although it may not be atomic, if
     * the request is too large for a transaction or if cluster version 3 is not active.
     *
     * <p>Any other read that was not atomic must be confirmed, so this method reads the keys a second time and compares
     * their versions. If no version has changed, the values of the first read all existed at one moment and form the
     * reply. If a version has changed, the command runs in a transaction instead. If a key was absent and thus has no
     * version to compare, the command runs in a transaction without a second read.
     */
    private static void readDirectly(Call call) {
        List<Bytes> keys = call.keys(1, call.size());
        Map<Bytes, VersionedValue> leased = call.runner().snapshotUnderLease(keys);
        if (leased != null && keys.stream().noneMatch(key -> Strings.isPaged(key, leased.get(key)))) {
            call.reply(strings(keys, leased));
            return;
        }
        Set<Bytes> distinct = new LinkedHashSet<>(keys);
        call.reply(getAll(call, distinct).thenCompose(first -> {
            long pagedBytes = keys.stream()
                    .mapToLong(key -> Strings.pagedLength(key, first.values().get(key)))
                    .sum();
            if (pagedBytes > 0) {
                return call.runner().readPaged(call, List.copyOf(distinct), pagedBytes);
            }
            Reply reply = strings(keys, first.values());
            if (first.atomic()
                    || keys.size() > Transaction.MAX_KEYS
                    || reply.weight() > Transaction.MAX_BYTES
                    || !call.runner().supportsCollections()) {
                return CompletableFuture.completedFuture(reply);
            }
            if (first.values().size() < distinct.size()) {
                // An absent key has no version, so a second read would miss that the key existed in between.
                return call.attempt(call.arguments(), null);
            }
            return getAll(call, distinct)
                    .thenCompose(second -> second.values().equals(first.values())
                            ? CompletableFuture.completedFuture(reply)
                            : call.attempt(call.arguments(), null));
        }));
    }

    /** Reads keys. If there is no room for the values, they are dropped, and are read again with the turn. */
    private static CompletableFuture<MultiGetResult> getAll(Call call, Set<Bytes> keys) {
        WorkMemory work = WorkMemory.HEAP;
        Duration timeout = call.client().server().timeout();
        Function<WorkMemory.Lease, CompletableFuture<Optional<MultiGetResult>>> read =
                memory -> memory.during(() -> call.store().getAll(keys))
                        .thenApply(Optional::of)
                        .exceptionallyCompose(failure -> memory.wasRefused()
                                ? CompletableFuture.completedFuture(Optional.empty())
                                : CompletableFuture.failedFuture(failure));
        return work.start(MAX_MGET_BYTES, timeout, read)
                .thenCompose(found -> found.isPresent()
                        ? CompletableFuture.completedFuture(found)
                        : work.startInTurn(MAX_MGET_BYTES, timeout, read))
                .thenApply(found -> found.orElseThrow(() -> new CommandException(
                        "ERR reply of more than " + MAX_MGET_BYTES + " bytes of heap: ask for fewer keys")));
    }

    private static Reply strings(List<Bytes> keys, Map<Bytes, VersionedValue> found) {
        List<Reply> values = new ArrayList<>(keys.size());
        long bytes = 0;
        for (Bytes key : keys) {
            VersionedValue entry = found.get(key);
            boolean string = entry != null && Head.typeOf(key, entry.value()) == ValueType.STRING;
            Reply value = Reply.bulkOrNull(string ? Strings.of(key, Optional.ofNullable(entry)) : null);
            bytes += value.weight();
            if (bytes > Reply.MAX_BYTES) {
                throw new CommandException("ERR reply of more than " + Reply.MAX_BYTES + " bytes: ask for fewer keys");
            }
            values.add(value);
        }
        return Reply.array(values);
    }

    /** Writes alternating keys and values. Returns false if {@code onlyNew} is true and one of the keys exists. */
    private static boolean setAll(Invocation in, String command, boolean onlyNew) {
        checkPairs(in, command);
        for (int i = 1; onlyNew && i < in.size(); i += 2) {
            if (in.keyspace().exists(in.key(i))) {
                return false;
            }
        }
        for (int i = 1; i < in.size(); i += 2) {
            Strings.put(in, in.key(i), in.raw(i + 1), Expiry.never(), "set");
        }
        return true;
    }

    private static void mSetDirectly(Call call) {
        checkPairs(call, "mset");
        Map<Bytes, Bytes> entries = new LinkedHashMap<>();
        int slot = KeySlot.of(call.raw(1));
        for (int i = 1; i < call.size(); i += 2) {
            // A plain write is atomic only within one slot, and does not mark its keys for eviction.
            if (KeySlot.of(call.raw(i)) != slot
                    || call.raw(i + 1).length >= call.runner().eviction().minMarkedBytes()) {
                call.runAtLeader();
                return;
            }
            Bytes key = call.key(i);
            entries.put(key, Strings.stored(key, call.raw(i + 1)));
        }
        call.reply(call.store().putAll(entries), result -> Replies.OK);
    }

    private static void checkPairs(Arguments arguments, String command) {
        if (arguments.size() % 2 == 0) {
            throw CommandException.arity(command);
        }
    }
}
