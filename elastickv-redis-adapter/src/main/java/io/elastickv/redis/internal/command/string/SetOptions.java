package io.elastickv.redis.internal.command.string;

import io.elastickv.api.Condition;
import io.elastickv.api.Expiry;
import io.elastickv.api.PutOptions;
import io.elastickv.redis.internal.command.syntax.Arguments;
import io.elastickv.redis.internal.command.syntax.CommandException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;

/**
 * The options of the commands {@code SET} and {@code GETEX}. One class handles both commands, because the options have
 * the same syntax and the same error replies.
 */
final class SetOptions {

    private enum Unit {
        EX,
        PX,
        EXAT,
        PXAT
    }

    boolean ifAbsent;
    boolean ifPresent;
    boolean get;
    private boolean keepTtl;
    private boolean persist;
    private Unit unit = Unit.EX;
    private int timeIndex;

    private SetOptions() {}

    /** Parses the options of {@code SET}, which start at the fourth argument. */
    static SetOptions ofSet(Arguments call) {
        SetOptions options = new SetOptions();
        for (int i = 3; i < call.size(); i++) {
            if (call.is(i, "nx") && !options.ifPresent) {
                options.ifAbsent = true;
            } else if (call.is(i, "xx") && !options.ifAbsent) {
                options.ifPresent = true;
            } else if (call.is(i, "get")) {
                options.get = true;
            } else if (call.is(i, "keepttl") && options.timeIndex == 0) {
                options.keepTtl = true;
            } else {
                options.time(call, i++);
            }
        }
        return options;
    }

    /** Parses the options of {@code GETEX}, which start at the third argument. */
    static SetOptions ofGetEx(Arguments call) {
        SetOptions options = new SetOptions();
        for (int i = 2; i < call.size(); i++) {
            if (call.is(i, "persist") && options.timeIndex == 0) {
                options.persist = true;
            } else {
                options.time(call, i++);
            }
        }
        return options;
    }

    private void time(Arguments call, int index) {
        for (Unit candidate : Unit.values()) {
            if (call.is(index, candidate.name().toLowerCase(java.util.Locale.ROOT))) {
                // As in Redis, the same expiry option (such as EX) may be given twice, and the last value wins.
                if (index + 1 >= call.size() || keepTtl || persist || (timeIndex != 0 && unit != candidate)) {
                    break;
                }
                unit = candidate;
                timeIndex = index + 1;
                return;
            }
        }
        throw CommandException.syntax();
    }

    /** Returns whether the options set or remove the expiry. */
    boolean changesExpiry() {
        return persist || timeIndex != 0;
    }

    /**
     * Returns the expiry that the options specify.
     *
     * @throws CommandException if the time is not an integer or is out of range
     */
    Expiry expiry(Arguments call, String command, InstantSource clock) {
        if (keepTtl) {
            return Expiry.keep();
        }
        if (timeIndex == 0) {
            return Expiry.never();
        }
        return expiry(
                call.integer(timeIndex),
                unit == Unit.EX || unit == Unit.EXAT,
                unit == Unit.EXAT || unit == Unit.PXAT,
                command,
                clock);
    }

    /**
     * Converts the time argument of a command that writes a value to an expiry. The time must be positive and must not
     * overflow.
     */
    static Expiry expiry(long time, boolean seconds, boolean absolute, String command, InstantSource clock) {
        if (time <= 0 || (seconds && time > Long.MAX_VALUE / 1000)) {
            throw CommandException.invalidExpireTime(command);
        }
        long millis = seconds ? time * 1000 : time;
        if (absolute) {
            return Expiry.at(Instant.ofEpochMilli(millis));
        }
        if (millis > Long.MAX_VALUE - clock.millis()) {
            throw CommandException.invalidExpireTime(command);
        }
        return Expiry.after(Duration.ofMillis(millis));
    }

    PutOptions put(Expiry expiry) {
        PutOptions options = PutOptions.defaults();
        if (ifAbsent) {
            options = options.when(Condition.absent());
        } else if (ifPresent) {
            options = options.when(Condition.present());
        }
        return expiry instanceof Expiry.Never ? options : options.expiry(expiry);
    }
}
