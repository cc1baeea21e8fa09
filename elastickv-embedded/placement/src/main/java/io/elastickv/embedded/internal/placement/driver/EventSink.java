package io.elastickv.embedded.internal.placement.driver;

import io.elastickv.embedded.internal.placement.catalog.CatalogOperation;
import io.elastickv.embedded.internal.placement.catalog.PastOperation;

/**
 * Receives the placement driver's decisions. The methods are called on the driver's thread after the decision is
 * durable, and must not block or throw.
 */
public interface EventSink {

    /** Reports that an operation has started. */
    void began(CatalogOperation operation);

    /** Reports that an operation has finished. */
    void ended(PastOperation operation);

    /**
     * Reports a decision of the placement driver, such as a change to a node or a setting. The argument describes the
     * decision in a sentence for operators. This method is not used for operations such as splits and replica moves,
     * which are reported through {@link #began} and {@link #ended}.
     */
    void decided(String what);

    /** Reports a lasting problem that needs an operator. The driver limits how often it repeats a warning. */
    default void warned(String problem) {}
}
