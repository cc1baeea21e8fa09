package io.elastickv.api;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A list of conditions and steps that is executed as one atomic, linearizable operation. If all conditions hold, the
 * steps run in order. Otherwise, no step runs. Instances are immutable.
 *
 * <p>All keys must be in the same slot. To put keys in the same slot, give them the same {@linkplain KeySlot hash tag}:
 *
 * <pre>{@code
 * Bytes order = Bytes.utf8("{ann}:order:17");
 * Batch batch = Batch.builder()
 *         .require(order, Condition.absent())
 *         .put(order, Bytes.utf8("2 books"))
 *         .increment(Bytes.utf8("{ann}:orders"), 1)
 *         .build();
 * boolean applied = node.store().execute(batch).applied();
 * }</pre>
 *
 * @see KeyValueStore#execute
 */
public final class Batch {

    /**
     * One step of a batch. This interface is not sealed, because later releases may add kinds of steps. A batch
     * contains only the implementations that {@link Builder} creates.
     */
    public interface Action {
        /**
         * Returns the key that this step reads or changes.
         *
         * @return the key
         */
        Bytes key();
    }

    /**
     * A batch step of a kind that already existed in release 0.0.1. Newer kinds of steps implement {@link Action}
     * instead. Adding them to this sealed interface would break applications that have an exhaustive {@code switch}
     * over {@code Step}.
     */
    public sealed interface Step extends Action {
        @Override
        Bytes key();
    }

    /**
     * A step that reads a key. The read sees the effects of the earlier steps of the batch.
     *
     * @param key the key to read
     */
    public record Get(Bytes key) implements Step {}

    /**
     * A step that writes a key. If the condition in the options does not hold, this step has no effect, but the other
     * steps still run.
     *
     * @param key the key to write
     * @param value the new value
     * @param options the condition, the expiry, and whether to return the previous value
     */
    public record Put(Bytes key, Bytes value, PutOptions options) implements Step {}

    /**
     * A step that deletes a key.
     *
     * @param key the key to delete
     */
    public record Delete(Bytes key) implements Step {}

    /**
     * A step that changes the expiry of a key.
     *
     * @param key the key to change
     * @param expiry the new expiry
     */
    public record Expire(Bytes key, Expiry expiry) implements Step {}

    /**
     * A step that adds a number to a counter, like {@link KeyValueStore#increment(Bytes, long, Expiry)}. This step has
     * no effect if the stored value is not an integer or the result would overflow. The other steps of the batch still
     * run in that case.
     *
     * @param key the key of the counter
     * @param delta the number to add
     * @param expiryOfNew the expiry to set if the key does not exist
     */
    public record Increment(Bytes key, long delta, Expiry expiryOfNew) implements Action {}

    /**
     * A condition that must hold for any step of the batch to run.
     *
     * @param key the key to check
     * @param condition the condition that the key must meet before the first step
     */
    public record Requirement(Bytes key, Condition condition) {}

    private final List<Requirement> requirements;
    private final List<Action> steps;

    private final List<Fence> fences;

    private Batch(List<Requirement> requirements, List<Action> steps, List<Fence> fences) {
        this.fences = List.copyOf(fences);
        this.requirements = List.copyOf(requirements);
        this.steps = List.copyOf(steps);
    }

    /**
     * Returns a new builder.
     *
     * @return an empty builder
     */
    public static Builder builder() {
        return new Builder();
    }

    /**
     * Returns the conditions of this batch.
     *
     * @return an unmodifiable list, in the order in which the conditions were added
     */
    public List<Requirement> requirements() {
        return requirements;
    }

    /**
     * Returns the fencing tokens that this batch requires. Each token stands for a lock, a semaphore permit or a
     * leadership. The batch takes effect only if all of these are still held.
     *
     * @return an unmodifiable list of fences
     */
    public List<Fence> fences() {
        return fences;
    }

    /**
     * Returns the steps of this batch.
     *
     * @return an unmodifiable list, in the order in which the steps were added
     */
    public List<Action> actions() {
        return steps;
    }

    /**
     * Returns the steps of this batch, for code that handles only the subtypes of {@link Step}. Prefer
     * {@link #actions}, which supports every kind of step.
     *
     * @return an unmodifiable list, in the order in which the steps were added
     * @throws UnsupportedOperationException if the batch contains a newer kind of step, such as an {@link Increment}
     */
    public List<Step> steps() {
        if (!steps.stream().allMatch(Step.class::isInstance)) {
            throw new UnsupportedOperationException(
                    "steps() cannot be used because this batch contains an action that is not a"
                            + " Batch.Step, such as an increment; use actions() instead");
        }
        return steps.stream().map(Step.class::cast).toList();
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof Batch that
                && requirements.equals(that.requirements)
                && steps.equals(that.steps)
                && fences.equals(that.fences);
    }

    @Override
    public int hashCode() {
        return Objects.hash(requirements, steps, fences);
    }

    @Override
    public String toString() {
        return "Batch[" + requirements.size() + " requirements, " + steps.size() + " steps]";
    }

    /** Builds a {@link Batch}. A builder is not thread-safe. */
    public static final class Builder {

        private final List<Requirement> requirements = new ArrayList<>();
        private final List<Action> steps = new ArrayList<>();
        private final List<Fence> fences = new ArrayList<>();

        private Builder() {}

        /**
         * Adds a condition for the whole batch. The condition is checked before the first step runs.
         *
         * @param key the key to check
         * @param condition the condition that the key must meet
         * @return this builder
         */
        public Builder require(Bytes key, Condition condition) {
            requirements.add(new Requirement(
                    Objects.requireNonNull(key, "key"), Objects.requireNonNull(condition, "condition")));
            return this;
        }

        /**
         * Makes the batch take effect only if a lock, a semaphore permit or a leadership is still held.
         *
         * <p>The cost of checking a fencing token depends on the name of its lock, semaphore or election. If that name
         * has the same {@linkplain KeySlot hash tag} as the batch's keys, the check is free. With any other name, the
         * batch runs as a transaction across slots, which is slower.
         *
         * @param fence the fencing token of the lock, permit or leadership that must be held
         * @return this builder
         */
        public Builder require(Fence fence) {
            fences.add(Objects.requireNonNull(fence, "fence"));
            return this;
        }

        /**
         * Adds a step that reads a key.
         *
         * @param key the key to read
         * @return this builder
         */
        public Builder get(Bytes key) {
            steps.add(new Get(Objects.requireNonNull(key, "key")));
            return this;
        }

        /**
         * Adds a step that sets the value of a key and removes any expiry.
         *
         * @param key the key to write
         * @param value the new value
         * @return this builder
         */
        public Builder put(Bytes key, Bytes value) {
            return put(key, value, PutOptions.defaults());
        }

        /**
         * Adds a step that sets the value of a key with the given options.
         *
         * @param key the key to write
         * @param value the new value
         * @param options the options; their condition applies only to this step
         * @return this builder
         */
        public Builder put(Bytes key, Bytes value, PutOptions options) {
            steps.add(new Put(
                    Objects.requireNonNull(key, "key"),
                    Objects.requireNonNull(value, "value"),
                    Objects.requireNonNull(options, "options")));
            return this;
        }

        /**
         * Adds a step that increments a counter. If the step creates the key, the key does not expire.
         *
         * @param key the key of the counter
         * @param delta the number to add
         * @return this builder
         */
        public Builder increment(Bytes key, long delta) {
            return increment(key, delta, Expiry.never());
        }

        /**
         * Adds a step that increments a counter and sets an expiry if the counter is new.
         *
         * @param key the key of the counter
         * @param delta the number to add
         * @param expiryOfNew the expiry to set if the key does not exist
         * @return this builder
         */
        public Builder increment(Bytes key, long delta, Expiry expiryOfNew) {
            steps.add(new Increment(
                    Objects.requireNonNull(key, "key"), delta, Objects.requireNonNull(expiryOfNew, "expiryOfNew")));
            return this;
        }

        /**
         * Adds a step that deletes a key.
         *
         * @param key the key to delete
         * @return this builder
         */
        public Builder delete(Bytes key) {
            steps.add(new Delete(Objects.requireNonNull(key, "key")));
            return this;
        }

        /**
         * Adds a step that sets a key to expire after the given duration.
         *
         * @param key the key to change
         * @param duration the time to live
         * @return this builder
         * @throws IllegalArgumentException if {@link Expiry#after} rejects the duration
         */
        public Builder expire(Bytes key, Duration duration) {
            return expire(key, Expiry.after(duration));
        }

        /**
         * Adds a step that changes the expiry of a key.
         *
         * @param key the key to change
         * @param expiry the new expiry
         * @return this builder
         */
        public Builder expire(Bytes key, Expiry expiry) {
            steps.add(new Expire(Objects.requireNonNull(key, "key"), Objects.requireNonNull(expiry, "expiry")));
            return this;
        }

        /**
         * Creates a batch from the conditions and steps that have been added so far.
         *
         * @return a new batch
         */
        public Batch build() {
            return new Batch(requirements, steps, fences);
        }
    }
}
