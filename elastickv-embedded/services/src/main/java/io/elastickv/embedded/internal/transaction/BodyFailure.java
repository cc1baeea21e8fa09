package io.elastickv.embedded.internal.transaction;

import io.elastickv.api.Transaction;
import java.util.Objects;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Passes the exception of a transaction body to a blocking caller unchanged. A future alone cannot do that, because it
 * wraps and unwraps some kinds of exceptions.
 */
final class BodyFailure {

    /** Stands in for the body's exception on the way through futures. */
    private static final class Carrier extends RuntimeException {
        final Throwable thrown;

        Carrier(Throwable thrown) {
            super(null, null, false, false);
            this.thrown = thrown;
        }
    }

    private BodyFailure() {}

    /** Returns a body whose exceptions {@link #unwrap} restores. */
    static <T extends @Nullable Object> Function<Transaction, T> wrap(Function<Transaction, T> body) {
        Objects.requireNonNull(body, "body");
        return transaction -> {
            try {
                return body.apply(transaction);
            } catch (Throwable thrown) {
                throw new Carrier(thrown);
            }
        };
    }

    /** Runs a blocking call, and throws the original exception if the call's body has thrown one. */
    static <T extends @Nullable Object> T unwrap(Supplier<T> call) {
        try {
            return call.get();
        } catch (Carrier carrier) {
            throw BodyFailure.<RuntimeException>unchecked(carrier.thrown);
        }
    }

    @SuppressWarnings("unchecked") // The cast is erased, which lets a checked exception pass as the body threw it.
    private static <E extends Throwable> RuntimeException unchecked(Throwable thrown) throws E {
        throw (E) thrown;
    }
}
