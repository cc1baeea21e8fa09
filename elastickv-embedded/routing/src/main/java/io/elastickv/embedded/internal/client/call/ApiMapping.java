package io.elastickv.embedded.internal.client.call;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.elastickv.api.Bytes;
import io.elastickv.api.Condition;
import io.elastickv.api.Expiry;
import io.elastickv.api.InvalidRequestException;
import io.elastickv.api.InvalidRequestException.Reason;
import io.elastickv.api.KeySlot;
import io.elastickv.api.Limits;
import io.elastickv.api.UnsafeBytes;
import io.elastickv.api.VersionedValue;
import io.elastickv.api.WriteResult;
import io.elastickv.embedded.internal.command.CommandResult;
import io.elastickv.embedded.internal.command.LeaseCommand;
import io.elastickv.embedded.internal.command.field.CommandLimits;
import io.elastickv.embedded.internal.command.field.ExpiryChange;
import io.elastickv.embedded.internal.command.field.Precondition;
import io.elastickv.embedded.internal.command.field.StoredValue;
import io.elastickv.embedded.internal.common.ReservedKeys;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Validates the arguments of the public API and converts them to parts of commands. Also converts the results of
 * commands to API types.
 */
public final class ApiMapping {

    private ApiMapping() {}

    static boolean inOneSlot(List<byte[]> keys) {
        for (int i = 1; i < keys.size(); i++) {
            if (KeySlot.of(keys.get(i)) != KeySlot.of(keys.get(0))) {
                return false;
            }
        }
        return true;
    }

    static Precondition toCommand(Condition condition) {
        Objects.requireNonNull(condition, "condition");
        return switch (condition) {
            case Condition.Absent _ -> Precondition.ABSENT;
            case Condition.Present _ -> Precondition.PRESENT;
            case Condition.VersionIs is ->
                is.version() == 0 ? Precondition.ABSENT : new Precondition.VersionIs(is.version());
            case Condition.Unchanged is ->
                new Precondition.Unchanged(
                        is.version(), is.expiresAt().map(ApiMapping::millis).orElse(0L));
            case Condition.ValueIs is -> new Precondition.ValueIs(checkValue(is.value()));
            case Condition.Always _ -> Precondition.ALWAYS;
        };
    }

    public static ExpiryChange toCommand(Expiry expiry) {
        Objects.requireNonNull(expiry, "expiry");
        return switch (expiry) {
            case Expiry.Keep _ -> ExpiryChange.KEEP;
            case Expiry.After after -> new ExpiryChange.After(after.duration().toMillis());
            case Expiry.At at -> new ExpiryChange.At(millis(at.instant()));
            case Expiry.Never _ -> ExpiryChange.NEVER;
        };
    }

    static long millis(Instant instant) {
        try {
            return instant.toEpochMilli();
        } catch (ArithmeticException e) {
            throw invalid(
                    "expiry = " + instant + ": must be representable as a long number of milliseconds since 1970");
        }
    }

    public static WriteResult toApi(CommandResult.Written written) {
        return new WriteResult(written.applied(), written.version(), toApi(written.previous()));
    }

    public static Optional<VersionedValue> toApi(@Nullable StoredValue value) {
        return value == null ? Optional.empty() : Optional.of(toApiValue(value));
    }

    public static VersionedValue toApiValue(StoredValue value) {
        return new VersionedValue(UnsafeBytes.wrap(value.value()), value.version(), instant(value.expiresAtMillis()));
    }

    static Optional<Instant> instant(long millis) {
        return millis == 0 ? Optional.empty() : Optional.of(Instant.ofEpochMilli(millis));
    }

    static List<Bytes> wrapAll(List<byte[]> keys) {
        List<Bytes> wrapped = new ArrayList<>(keys.size());
        for (byte[] key : keys) {
            wrapped.add(UnsafeBytes.wrap(key));
        }
        return Collections.unmodifiableList(wrapped);
    }

    // ---- Argument validation

    public static byte[] checkKey(Bytes key) {
        byte[] bytes = UnsafeBytes.array(key);
        if (bytes.length == 0 || bytes.length > Limits.MAX_KEY_BYTES) {
            throw invalid("key length = " + bytes.length + " bytes: must be within 1-" + Limits.MAX_KEY_BYTES);
        }
        if (ReservedKeys.isServiceState(bytes)) {
            throw invalid("the key is reserved for the internal state of locks,"
                    + " watches and transactions; choose another key");
        }
        return bytes;
    }

    public static byte[] checkValue(Bytes value) {
        byte[] bytes = UnsafeBytes.array(value);
        if (bytes.length > Limits.MAX_VALUE_BYTES) {
            throw invalid("value length = " + bytes.length + " bytes: must be at most " + Limits.MAX_VALUE_BYTES);
        }
        return bytes;
    }

    static void checkBatchBytes(long bytes) {
        // The limit must allow a single entry with the longest key and the largest value.
        if (bytes > Limits.MAX_BATCH_BYTES + Limits.MAX_KEY_BYTES) {
            throw invalid("batch = " + bytes + " bytes in one slot: must be at most " + Limits.MAX_BATCH_BYTES);
        }
    }

    /** Returns the size in bytes of the condition's expected value, or 0 if the condition has no value. */
    static int bytesOf(Condition condition) {
        return condition instanceof Condition.ValueIs is ? is.value().length() : 0;
    }

    /** Checks that a single-key command of the given size fits into a message between nodes, and returns the size. */
    static int checkCommandBytes(long bytes) {
        if (bytes > CommandLimits.MAX_COMMAND_BYTES) {
            throw invalid("total size of key, value and expected value = " + bytes + " bytes: must be at most "
                    + CommandLimits.MAX_COMMAND_BYTES);
        }
        return (int) bytes;
    }

    static void checkSlot(int slot) {
        if (slot < 0 || slot >= KeySlot.COUNT) {
            throw invalid("slot = " + slot + ": must be within 0-" + (KeySlot.COUNT - 1));
        }
    }

    static InvalidRequestException invalid(Reason reason, String message) {
        return new InvalidRequestException(reason, message);
    }

    public static InvalidRequestException invalid(String message) {
        return invalid(Reason.INVALID_ARGUMENT, message);
    }

    /** Validates the name of a lock, a latch or a similar object, and returns the name in UTF-8. */
    public static byte[] checkName(String name) {
        byte[] bytes = name.getBytes(UTF_8);
        if (bytes.length == 0 || bytes.length > LeaseCommand.MAX_NAME_BYTES) {
            throw invalid("name length = " + bytes.length + " bytes: must be within 1-" + LeaseCommand.MAX_NAME_BYTES);
        }
        return bytes;
    }
}
