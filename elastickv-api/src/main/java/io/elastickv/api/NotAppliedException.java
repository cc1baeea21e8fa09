package io.elastickv.api;

import org.jspecify.annotations.Nullable;

/**
 * Thrown when an operation had no effect and will never take effect. Retrying the operation is safe, although retrying
 * after an {@link InvalidRequestException} does not help.
 */
public abstract sealed class NotAppliedException extends ElastickvException
        permits UnavailableException, OverloadedException, InvalidRequestException {

    private static final long serialVersionUID = 1L;

    NotAppliedException(String message, @Nullable Throwable cause) {
        super(message, cause);
    }
}
