package io.elastickv.api;

import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The options of {@link DistributedQueue#enqueue(Object, EnqueueOptions)}. Instances are immutable and thread-safe.
 *
 * <pre>{@code
 * queue.enqueue(job, EnqueueOptions.defaults().delay(Duration.ofMinutes(1)).deduplicate("reindex:" + userId));
 * }</pre>
 */
public final class EnqueueOptions {
    /** The maximum number of characters in a deduplication key. */
    public static final int MAX_KEY_LENGTH = 256;

    private static final EnqueueOptions DEFAULTS = new EnqueueOptions(Duration.ZERO, null, null);

    private final Duration delay;
    private final @Nullable String key;
    private final @Nullable Duration window;

    private EnqueueOptions(Duration delay, @Nullable String key, @Nullable Duration window) {
        this.delay = delay;
        this.key = key;
        this.window = window;
    }

    /**
     * Returns the options of a message without a delay and without a deduplication key.
     *
     * @return the default options
     */
    public static EnqueueOptions defaults() {
        return DEFAULTS;
    }

    /**
     * Returns a copy of these options for a message that can be received only after a delay.
     *
     * @param delay the delay; zero or a negative value means no delay
     * @return the new options
     */
    public EnqueueOptions delay(Duration delay) {
        return new EnqueueOptions(Objects.requireNonNull(delay, "delay"), key, window);
    }

    /**
     * Returns the delay.
     *
     * @return the delay, which is zero by default
     */
    public Duration delay() {
        return delay;
    }

    /**
     * Returns a copy of these options for a message that holds a deduplication key until the message is acknowledged,
     * is cancelled or becomes a dead letter. While the key is held, the queue adds no other message with the same key.
     *
     * @param key the deduplication key, which has 1 to {@link #MAX_KEY_LENGTH} characters
     * @return the new options
     * @throws InvalidRequestException if the key is empty or too long
     */
    public EnqueueOptions deduplicate(String key) {
        return new EnqueueOptions(delay, checkKey(key), null);
    }

    /**
     * Returns a copy of these options for a message that holds a deduplication key for a fixed time after the enqueue,
     * even if the message leaves the queue earlier. While the key is held, the queue adds no other message with the
     * same key. This form makes it safe to repeat an enqueue that has thrown {@link OutcomeUnknownException}.
     *
     * @param key the deduplication key, which has 1 to {@link #MAX_KEY_LENGTH} characters
     * @param window the time for which the key is held
     * @return the new options
     * @throws InvalidRequestException if the key is empty or too long, or if the window is less than a millisecond
     */
    public EnqueueOptions deduplicate(String key, Duration window) {
        if (window.compareTo(Duration.ofMillis(1)) < 0) {
            throw invalid("deduplication window = " + window + ": must be at least one millisecond");
        }
        return new EnqueueOptions(delay, checkKey(key), window);
    }

    private static String checkKey(String key) {
        if (key.isEmpty() || key.length() > MAX_KEY_LENGTH) {
            throw invalid("The deduplication key has " + key.length() + " characters. Use a key of 1 to "
                    + MAX_KEY_LENGTH + " characters, such as a hash of a longer text.");
        }
        return key;
    }

    private static InvalidRequestException invalid(String message) {
        return new InvalidRequestException(InvalidRequestException.Reason.INVALID_ARGUMENT, message);
    }

    /**
     * Returns the deduplication key.
     *
     * @return the key, or an empty optional if the message is not deduplicated
     */
    public Optional<String> deduplicationKey() {
        return Optional.ofNullable(key);
    }

    /**
     * Returns the fixed time for which the message holds its deduplication key.
     *
     * @return the time, or an empty optional if no such time was given
     */
    public Optional<Duration> deduplicationWindow() {
        return Optional.ofNullable(window);
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof EnqueueOptions options
                && delay.equals(options.delay)
                && Objects.equals(key, options.key)
                && Objects.equals(window, options.window);
    }

    @Override
    public int hashCode() {
        return Objects.hash(delay, key, window);
    }

    @Override
    public String toString() {
        return "EnqueueOptions[delay=" + delay + ", deduplicated=" + (key != null) + ", window=" + window + "]";
    }
}
