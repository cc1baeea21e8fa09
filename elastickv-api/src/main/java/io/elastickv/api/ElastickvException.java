package io.elastickv.api;

import org.jspecify.annotations.Nullable;

/**
 * The base class of the exceptions that report a failed operation. The two direct subclasses indicate what is known
 * about the operation's effect:
 *
 * <ul>
 *   <li>{@link NotAppliedException}: the operation had no effect.
 *   <li>{@link OutcomeUnknownException}: the operation may or may not take effect.
 * </ul>
 *
 * <pre>{@code
 * try {
 *     node.store().increment(Bytes.utf8("orders"), 1);
 * } catch (NotAppliedException e) {
 *     // The counter was not incremented.
 * } catch (OutcomeUnknownException e) {
 *     // The counter may have been incremented, so a retry could count twice.
 * }
 * }</pre>
 *
 * <p>Messages identify the slot, shard and node, but never contain the application's data.
 */
public abstract sealed class ElastickvException extends RuntimeException
        permits NotAppliedException, OutcomeUnknownException {

    private static final long serialVersionUID = 1L;

    ElastickvException(String message, @Nullable Throwable cause) {
        super(message, cause);
    }
}
