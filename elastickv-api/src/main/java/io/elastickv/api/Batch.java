package io.elastickv.api;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Conditions and operations on keys of one slot that take effect together or not at all, as one linearizable step: the
 * operations run, in order, if every condition holds. Keys share a slot when their {@code {hash tags}} are equal (see
 * {@link KeySlot}). Immutable; made by {@link #builder()}.
 */
public final class Batch {

    /**
     * One step of a batch. Not sealed, as later versions add kinds; only those that the builder makes are in a batch.
     */
    public interface Action {
        /** The key concerned. */
        Bytes key();
    }

    /** The kinds of steps that the first release has. There will be no more, so a switch over them stays exhaustive. */
    public sealed interface Step extends Action {
        @Override
        Bytes key();
    }

    /**
     * Reads a key as it is at this point of the batch.
     *
     * @param key the key
     */
    public record Get(Bytes key) implements Step {}

    /**
     * Writes a key; when its own condition does not hold this step alone has no effect.
     *
     * @param key the key
     * @param value the value
     * @param options how
     */
    public record Put(Bytes key, Bytes value, PutOptions options) implements Step {}

    /**
     * Deletes a key.
     *
     * @param key the key
     */
    public record Delete(Bytes key) implements Step {}

    /**
     * Changes the expiry of a key.
     *
     * @param key the key
     * @param expiry what it becomes
     */
    public record Expire(Bytes key, Expiry expiry) implements Step {}

    /**
     * Adds to the integer that a key holds, as {@link KeyValueStore#increment(Bytes, long, Expiry)} does; when the
     * value is no integer, or the result does not fit, this step alone has no effect.
     *
     * @param key the key
     * @param delta what to add
     * @param expiryOfNew the expiry that the key gets if it does not exist
     */
    public record Increment(Bytes key, long delta, Expiry expiryOfNew) implements Action {}

    /**
     * A condition of the whole batch.
     *
     * @param key the key
     * @param condition what must hold before the first step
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

    /** A new, empty builder. */
    public static Builder builder() {
        return new Builder();
    }

    /** The conditions, in the order given. */
    public List<Requirement> requirements() {
        return requirements;
    }

    /** The grants that have to be held. */
    public List<Fence> fences() {
        return fences;
    }

    /** The steps, in the order given. */
    public List<Action> actions() {
        return steps;
    }

    /**
     * As {@link #actions}, for code that knows only the kinds of {@link Step}.
     *
     * @throws UnsupportedOperationException if the batch has another kind, such as an {@link Increment}
     */
    public List<Step> steps() {
        if (!steps.stream().allMatch(Step.class::isInstance)) {
            throw new UnsupportedOperationException("this batch has a newer kind of step: use actions()");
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

    /** Collects the parts of a batch. Not thread-safe. */
    public static final class Builder {

        private final List<Requirement> requirements = new ArrayList<>();
        private final List<Action> steps = new ArrayList<>();
        private final List<Fence> fences = new ArrayList<>();

        private Builder() {}

        /** The batch takes effect only if {@code condition} holds for {@code key} before the first step. */
        public Builder require(Bytes key, Condition condition) {
            requirements.add(new Requirement(
                    Objects.requireNonNull(key, "key"), Objects.requireNonNull(condition, "condition")));
            return this;
        }

        /**
         * The batch takes effect only while this grant is held. That costs nothing if the name has the hash tag of the
         * keys, and otherwise a transaction.
         */
        public Builder require(Fence fence) {
            fences.add(Objects.requireNonNull(fence, "fence"));
            return this;
        }

        /** Reads {@code key}. */
        public Builder get(Bytes key) {
            steps.add(new Get(Objects.requireNonNull(key, "key")));
            return this;
        }

        /** Writes {@code key}, without expiry. */
        public Builder put(Bytes key, Bytes value) {
            return put(key, value, PutOptions.defaults());
        }

        /** Writes {@code key}. */
        public Builder put(Bytes key, Bytes value, PutOptions options) {
            steps.add(new Put(
                    Objects.requireNonNull(key, "key"),
                    Objects.requireNonNull(value, "value"),
                    Objects.requireNonNull(options, "options")));
            return this;
        }

        /** Adds {@code delta} to the integer that {@code key} holds; a new key does not expire. */
        public Builder increment(Bytes key, long delta) {
            return increment(key, delta, Expiry.never());
        }

        /** Adds {@code delta} to the integer that {@code key} holds; a new key gets {@code expiryOfNew}. */
        public Builder increment(Bytes key, long delta, Expiry expiryOfNew) {
            steps.add(new Increment(
                    Objects.requireNonNull(key, "key"), delta, Objects.requireNonNull(expiryOfNew, "expiryOfNew")));
            return this;
        }

        /** Deletes {@code key}. */
        public Builder delete(Bytes key) {
            steps.add(new Delete(Objects.requireNonNull(key, "key")));
            return this;
        }

        /** Lets {@code key} expire after {@code duration}. */
        public Builder expire(Bytes key, Duration duration) {
            return expire(key, Expiry.after(duration));
        }

        /** Changes the expiry of {@code key}. */
        public Builder expire(Bytes key, Expiry expiry) {
            steps.add(new Expire(Objects.requireNonNull(key, "key"), Objects.requireNonNull(expiry, "expiry")));
            return this;
        }

        /** The batch as collected so far. */
        public Batch build() {
            return new Batch(requirements, steps, fences);
        }
    }
}
