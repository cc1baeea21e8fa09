package io.elastickv.embedded.internal.placement.driver;

import io.elastickv.embedded.internal.placement.catalog.CatalogOperation;
import io.elastickv.embedded.internal.placement.catalog.PastOperation;

/**
 * Receives the driver's decisions. Called on the driver's thread, after the decision is durable; must not block or
 * throw.
 */
public interface EventSink {

    /** An operation has begun. */
    void began(CatalogOperation operation);

    /** It has ended. */
    void ended(PastOperation operation);

    /** Something else was decided, in a sentence: about a node or a setting. */
    void decided(String what);

    /** Reports a lasting problem that needs an operator. The driver limits how often it repeats a warning. */
    default void warned(String problem) {}
}
