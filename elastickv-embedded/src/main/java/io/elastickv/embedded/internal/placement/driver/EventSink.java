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
     * Reports a decision such as a change to a node or a setting. Operations, such as splits and replica moves, are
     * reported through {@link #began} and {@link #ended} instead. The argument is a sentence for operators.
     */
    void decided(String what);

    /** Reports a lasting problem that needs an operator. The driver limits how often it repeats a warning. */
    default void warned(String problem) {}
}
