package io.elastickv.embedded.internal.set;

import io.elastickv.api.Bytes;
import io.elastickv.api.Codec;
import io.elastickv.api.Expiry;
import io.elastickv.api.Transaction;
import io.elastickv.embedded.internal.client.Decoding;
import io.elastickv.embedded.internal.client.call.ApiMapping;
import io.elastickv.embedded.internal.client.call.ClearLog;
import io.elastickv.embedded.internal.command.field.ExpiryChange;
import io.elastickv.embedded.internal.common.Futures;
import io.elastickv.embedded.internal.set.SetRequest.Operation;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Identifies a set or a sorted set, converts its members, and runs its calls. Each operation is defined once, as a
 * {@link Call}, and can then be run in a blocking way, asynchronously, or in a transaction.
 *
 * @param transaction the transaction in which blocking calls run, or null if they run at the shard's leader
 */
record SetTarget<E>(
        Sets sets,
        String name,
        boolean sorted,
        Bytes key,
        Codec<E> codec,
        @Nullable Transaction transaction) {
    private static final int MAX_NAME_CHARACTERS = 256;
    private static final int MAX_MEMBER_BYTES = 64 << 10;

    /** A request, and the function that converts its reply to the result of the API method. */
    record Call<R extends @Nullable Object>(SetRequest request, Function<SetReply, R> result) {}

    static <E> SetTarget<E> of(Sets sets, String name, boolean sorted, Codec<E> codec) {
        Objects.requireNonNull(codec, "codec");
        if (name.isEmpty() || name.length() > MAX_NAME_CHARACTERS) {
            throw ApiMapping.invalid(
                    "name length = " + name.length() + " characters: must be within 1-" + MAX_NAME_CHARACTERS);
        }
        return new SetTarget<>(sets, name, sorted, Bytes.utf8(prefix(sorted) + name), codec, null);
    }

    /** Returns the text that precedes the name in the store key. */
    static String prefix(boolean sorted) {
        return sorted ? "zset:" : "set:";
    }

    SetTarget<E> in(Transaction tx) {
        return new SetTarget<>(sets, name, sorted, key, codec, Objects.requireNonNull(tx, "transaction"));
    }

    void checkNotInTransaction() {
        if (transaction != null) {
            throw new IllegalStateException(this + " is a view for a transaction, which has no asynchronous form;"
                    + " use the blocking methods inside the transaction");
        }
    }

    <R extends @Nullable Object> R run(Call<R> call) {
        Function<SetReply, R> toResult = reply -> result(call, reply);
        if (transaction != null) {
            return sets.callIn(transaction, key, call.request(), toResult);
        }
        return mustDecodeFirst(call)
                ? sets.removeHere(key, call.request(), toResult)
                : toResult.apply(sets.call(key, call.request()));
    }

    /**
     * Returns whether a call pops a member, and the leader cannot check that the codec will decode the member. Such a
     * call runs on this node, and decodes the member before the commit.
     */
    private boolean mustDecodeFirst(Call<?> call) {
        if (!call.request().isPop()) {
            return false;
        }
        int known = SetRequest.CODECS_OF_LEADER.indexOf(codec);
        return known < 0 || (known > 0 && !sets.leadersCheckPops());
    }

    /** Starts a call. If the arguments are invalid, the future fails. */
    <R extends @Nullable Object> CompletableFuture<R> start(Supplier<Call<R>> definition) {
        return Futures.guarded(() -> {
            Call<R> call = definition.get();
            Function<SetReply, R> toResult = reply -> result(call, reply);
            return mustDecodeFirst(call)
                    ? sets.removeHereAsync(key, call.request(), toResult)
                    : sets.callAsync(key, call.request()).thenApply(toResult);
        });
    }

    private <R extends @Nullable Object> R result(Call<R> call, SetReply reply) {
        if (reply.refusal() != null) {
            throw ApiMapping.invalid(this + ": " + reply.refusal());
        }
        return call.result().apply(reply);
    }

    SetRequest request(Operation operation, SetMember... members) {
        return request(operation, 0, 0, List.of(members));
    }

    SetRequest request(Operation operation, long number, int limit, List<SetMember> members) {
        if (limit < 0 || limit > SetRequest.MAX_MEMBERS) {
            throw ApiMapping.invalid("limit = " + limit + ": must be within 0-" + SetRequest.MAX_MEMBERS);
        }
        return new SetRequest(sorted, operation, number, limit, members);
    }

    /** Returns a call that applies an operation to several members, and counts the members that were affected. */
    <T> Call<Integer> onAll(Operation operation, Collection<T> items, Function<T, SetMember> encode) {
        if (items.size() > SetRequest.MAX_MEMBERS) {
            throw ApiMapping.invalid("the call has " + items.size() + " members, but the limit is "
                    + SetRequest.MAX_MEMBERS + "; split the members into several calls");
        }
        return new Call<>(request(operation, 0, 0, items.stream().map(encode).toList()), reply -> (int) reply.number());
    }

    /** Returns a call that applies an operation to one member, and tells whether the member was affected. */
    Call<Boolean> onOne(Operation operation, E member, double score) {
        return new Call<>(request(operation, encode(member, score)), reply -> reply.number() > 0);
    }

    Call<Integer> removeAll(Collection<? extends E> members) {
        return onAll(Operation.REMOVE, members, member -> encode(member, 0));
    }

    /** Returns a request that names this set's codec if the leader has that codec. */
    SetRequest pop(Operation operation) {
        return request(operation, Math.max(0, SetRequest.CODECS_OF_LEADER.indexOf(codec)), 0, List.of());
    }

    Call<Long> size() {
        return new Call<>(request(Operation.SIZE), SetReply::number);
    }

    Call<Long> clear() {
        ClearLog log = new ClearLog();
        return new Call<>(request(Operation.CLEAR), reply -> {
            if (reply.number() > 0) {
                log.report("the " + (sorted ? "sorted set" : "set") + " \"" + name + "\"");
            }
            return reply.number();
        });
    }

    Call<Boolean> expire(Expiry expiry) {
        ExpiryChange change = ApiMapping.toCommand(expiry);
        SetRequest request;
        if (change instanceof ExpiryChange.After after) {
            request = request(Operation.EXPIRE_AFTER, after.millis(), 0, List.of());
        } else if (change instanceof ExpiryChange.At at) {
            request = request(Operation.EXPIRE_AT, at.epochMillis(), 0, List.of());
        } else {
            request = request(change instanceof ExpiryChange.Keep ? Operation.SIZE : Operation.PERSIST);
        }
        return new Call<>(request, reply -> reply.number() > 0);
    }

    SetMember encode(E member, double score) {
        Bytes bytes = codec.encodeKey(Objects.requireNonNull(member, "member"));
        if (bytes.length() > MAX_MEMBER_BYTES) {
            throw ApiMapping.invalid(
                    "member length = " + bytes.length() + " bytes: must be at most " + MAX_MEMBER_BYTES);
        }
        return new SetMember(bytes, checkScore(score));
    }

    static double checkScore(double score) {
        if (Double.isNaN(score)) {
            throw ApiMapping.invalid("score = NaN: must be a number");
        }
        return score;
    }

    E decode(SetMember member) {
        return Decoding.decode(codec, member.bytes(), () -> this + ": a member");
    }

    @Override
    public String toString() {
        return (sorted ? "sorted set " : "set ") + name;
    }
}
