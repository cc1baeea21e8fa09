package io.elastickv.embedded.internal.lifecycle.shipping;

import io.elastickv.embedded.internal.lifecycle.shipping.stored.ShippedLogWriter;
import java.io.IOException;

/** The cluster on whose behalf a node ships the log. The methods may block. */
public interface LogOwner extends ShippedLogWriter.Authority {
    /** Returns the ID of the node's cluster. */
    String cluster();

    /** Returns whether a cluster has preceded the node's cluster in this meeting place. */
    boolean succeeds(String cluster) throws IOException;

    /** Is called when the log has a base, and again whenever its number of restorable states may have changed. */
    void onRestorable(int states) throws IOException;

    /** Returns whether the cluster's record shuts out the releases that cannot read the log's history. */
    boolean allowsHistory();

    /** Returns whether this node is being drained, so that another node will soon ship the log. */
    boolean isLeaving();

    /** Is called when a verification that began at the given time has found the whole log intact. */
    void onVerified(long millis) throws IOException;

    /** Stops the node permanently. */
    void fail(String reason);

    /** Is called periodically with the approximate size of all data, as a base would have it. */
    void onSize(long bytes);
}
