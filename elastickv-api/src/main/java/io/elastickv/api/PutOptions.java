package io.elastickv.api;

import java.time.Duration;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The options of a write. By default, a write is unconditional, removes any expiry, and does not return the previous
 * value. Instances are immutable, and each method that sets an option returns a modified copy.
 *
 * <pre>{@code
 * PutOptions options = PutOptions.defaults().when(Condition.absent()).expireAfter(Duration.ofMinutes(5));
 * boolean created = node.store().put(Bytes.utf8("code:ann"), Bytes.utf8("4711"), options).applied();
 * }</pre>
 */
public final class PutOptions {

    private static final PutOptions DEFAULTS = new PutOptions(Condition.always(), Expiry.never(), false);

    private final Condition condition;
    private final Expiry expiry;
    private final boolean returnPrevious;

    private PutOptions(Condition condition, Expiry expiry, boolean returnPrevious) {
        this.condition = condition;
        this.expiry = expiry;
        this.returnPrevious = returnPrevious;
    }

    /**
     * Returns the default options.
     *
     * @return options for an unconditional write that removes any expiry and does not return the previous value
     */
    public static PutOptions defaults() {
        return DEFAULTS;
    }

    /**
     * Returns a copy of these options that writes only if a condition holds.
     *
     * @param condition the condition, which replaces any condition set earlier
     * @return the modified copy
     */
    public PutOptions when(Condition condition) {
        return new PutOptions(Objects.requireNonNull(condition, "condition"), expiry, returnPrevious);
    }

    /**
     * Returns a copy of these options with the given expiry.
     *
     * @param expiry the expiry of the key after the write
     * @return the modified copy
     */
    public PutOptions expiry(Expiry expiry) {
        return new PutOptions(condition, Objects.requireNonNull(expiry, "expiry"), returnPrevious);
    }

    /**
     * Returns a copy of these options with the given time to live. This method is shorthand for
     * {@code expiry(Expiry.after(duration))}.
     *
     * @param duration the time to live
     * @return the modified copy
     * @throws IllegalArgumentException if {@link Expiry#after} rejects the duration
     */
    public PutOptions expireAfter(Duration duration) {
        return expiry(Expiry.after(duration));
    }

    /**
     * Returns a copy of these options that requests the key's previous value. {@link WriteResult#previous()} then
     * contains that value, even if the condition prevented the write.
     *
     * @return the modified copy
     */
    public PutOptions returnPrevious() {
        return new PutOptions(condition, expiry, true);
    }

    /**
     * Returns the condition that the key must meet.
     *
     * @return the condition, which is {@link Condition#always()} by default
     */
    public Condition condition() {
        return condition;
    }

    /**
     * Returns the expiry that the write sets.
     *
     * @return the expiry, which is {@link Expiry#never()} by default
     */
    public Expiry expiry() {
        return expiry;
    }

    /**
     * Returns whether the write returns the key's previous value.
     *
     * @return {@code true} if the previous value is requested
     */
    public boolean returnsPrevious() {
        return returnPrevious;
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof PutOptions that
                && condition.equals(that.condition)
                && expiry.equals(that.expiry)
                && returnPrevious == that.returnPrevious;
    }

    @Override
    public int hashCode() {
        return Objects.hash(condition, expiry, returnPrevious);
    }

    @Override
    public String toString() {
        return "PutOptions[" + condition + ", " + expiry + (returnPrevious ? ", returns the previous value]" : "]");
    }
}
