package io.elastickv.embedded.internal.client.call;

import io.elastickv.api.Bytes;
import io.elastickv.api.Condition;
import io.elastickv.api.Expiry;
import io.elastickv.api.ExpiryCondition;
import io.elastickv.api.InvalidRequestException.Reason;
import io.elastickv.api.KeyInfo;
import io.elastickv.api.KeySlot;
import io.elastickv.api.PutOptions;
import io.elastickv.api.ReadConsistency;
import io.elastickv.api.VersionedValue;
import io.elastickv.api.WriteResult;
import io.elastickv.embedded.internal.command.Command;
import io.elastickv.embedded.internal.command.CommandResult;
import io.elastickv.embedded.internal.command.field.ExpiryRule;
import io.elastickv.embedded.internal.command.query.Query;
import io.elastickv.embedded.internal.command.query.QueryResult;
import io.elastickv.embedded.internal.shared.ClusterFeature;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Function;

/** Creates the calls for the API operations that use a single key. */
public final class StoreCalls {

    private StoreCalls() {}

    public static Call<Optional<VersionedValue>> get(Bytes key, ReadConsistency consistency) {
        byte[] k = ApiMapping.checkKey(key);
        return ShardCalls.query(
                KeySlot.of(k),
                new Query.Get(k),
                Objects.requireNonNull(consistency, "consistency"),
                QueryResult.Value.class,
                r -> ApiMapping.toApi(r.value()));
    }

    public static Call<Optional<KeyInfo>> describe(Bytes key) {
        byte[] k = ApiMapping.checkKey(key);
        return ShardCalls.query(
                KeySlot.of(k),
                new Query.Describe(k),
                QueryResult.Described.class,
                r -> !r.exists()
                        ? Optional.empty()
                        : Optional.of(new KeyInfo(
                                r.version(),
                                r.valueLength(),
                                ApiMapping.instant(r.expiresAtMillis()),
                                r.expiresAtMillis() == 0
                                        ? Optional.empty()
                                        : Optional.of(Duration.ofMillis(r.timeToLiveMillis())))));
    }

    public static <T> Call<T> put(Bytes key, Bytes value, PutOptions options, Function<CommandResult.Written, T> map) {
        byte[] k = ApiMapping.checkKey(key);
        byte[] v = ApiMapping.checkValue(value);
        int bytes = ApiMapping.checkCommandBytes((long) k.length + v.length + ApiMapping.bytesOf(options.condition()));
        Command command = new Command.Put(
                k,
                v,
                ApiMapping.toCommand(options.condition()),
                ApiMapping.toCommand(options.expiry()),
                options.returnsPrevious());
        return ShardCalls.command(KeySlot.of(k), command, bytes, CommandResult.Written.class, map);
    }

    public static Call<WriteResult> compareAndSet(Bytes key, Condition condition, Bytes value) {
        return put(key, value, PutOptions.defaults().when(condition).expiry(Expiry.keep()), ApiMapping::toApi);
    }

    public static Call<Boolean> putIfAbsent(Bytes key, Bytes value) {
        return put(key, value, PutOptions.defaults().when(Condition.absent()), CommandResult.Written::applied);
    }

    public static Call<Optional<VersionedValue>> getAndPut(Bytes key, Bytes value) {
        return put(key, value, PutOptions.defaults().returnPrevious(), written -> ApiMapping.toApi(written.previous()));
    }

    public static <T> Call<T> delete(
            Bytes key, Condition condition, boolean returnPrevious, Function<CommandResult.Written, T> map) {
        byte[] k = ApiMapping.checkKey(key);
        int bytes = k.length + ApiMapping.bytesOf(condition);
        Command command = new Command.Delete(k, ApiMapping.toCommand(condition), returnPrevious);
        return ShardCalls.command(KeySlot.of(k), command, bytes, CommandResult.Written.class, map);
    }

    public static Call<Long> increment(Bytes key, long delta) {
        byte[] k = ApiMapping.checkKey(key);
        return increment(k, delta, new Command.Increment(k, delta));
    }

    public static Call<Long> increment(Bytes key, long delta, Expiry expiryOfNew) {
        byte[] k = ApiMapping.checkKey(key);
        return ShardCalls.since(
                ClusterFeature.INCREMENT_OR_CREATE,
                increment(k, delta, new Command.IncrementOrCreate(k, delta, ApiMapping.toCommand(expiryOfNew))));
    }

    private static Call<Long> increment(byte[] k, long delta, Command command) {
        int slot = KeySlot.of(k);
        return (requests, deadlineNanos, completion) -> requests.whenOpen(
                deadlineNanos,
                completion,
                () -> requests.write(slot, command, k.length, deadlineNanos, completion.afterStep(result -> {
                    if (result instanceof CommandResult.Incremented incremented) {
                        completion.success(incremented.value());
                    } else if (result instanceof CommandResult.NotAnInteger) {
                        completion.failure(ApiMapping.invalid(
                                Reason.NOT_AN_INTEGER,
                                "the value of a key in slot " + slot + " is not a decimal 64-bit integer"));
                    } else if (result instanceof CommandResult.Overflow) {
                        completion.failure(ApiMapping.invalid(
                                Reason.INTEGER_OVERFLOW,
                                "adding " + delta + " to a key in slot " + slot + " would overflow a 64-bit integer"));
                    } else {
                        completion.failure(ShardCalls.unexpected(slot, result));
                    }
                })));
    }

    public static Call<Boolean> expire(Bytes key, Expiry expiry, ExpiryCondition condition) {
        byte[] k = ApiMapping.checkKey(key);
        if (expiry instanceof Expiry.Keep) {
            throw ApiMapping.invalid("expiry = keep: not allowed in expire(); pass the new expiry");
        }
        ExpiryRule rule = switch (condition) {
            case ALWAYS -> ExpiryRule.ALWAYS;
            case IF_NONE -> ExpiryRule.IF_NONE;
            case IF_ANY -> ExpiryRule.IF_ANY;
            case IF_LATER -> ExpiryRule.IF_LATER;
            case IF_EARLIER -> ExpiryRule.IF_EARLIER;
        };
        return ShardCalls.command(
                KeySlot.of(k),
                new Command.Expire(k, ApiMapping.toCommand(expiry), rule),
                k.length,
                CommandResult.Expired.class,
                CommandResult.Expired::applied);
    }
}
