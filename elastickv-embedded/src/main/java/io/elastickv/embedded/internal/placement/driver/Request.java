package io.elastickv.embedded.internal.placement.driver;

import io.elastickv.embedded.internal.common.ClusterVersion;
import io.elastickv.embedded.internal.placement.catalog.CatalogOperation;
import io.elastickv.embedded.internal.placement.plan.Automation;

/** A request to the catalog's leader. */
public sealed interface Request {

    /**
     * A node wants to become a member. Asked again by a member, it says where that is now.
     *
     * @param name its name
     * @param host the host that others use
     * @param port the port that others use
     * @param nodeId the identity of its data directory
     * @param zone what fails together with it; empty if nothing is said
     * @param version what it understands, as {@link ClusterVersion} counts it
     * @param discovers whether it has a discovery: then it may have got the address that a member had before
     */
    record Join(String name, String host, int port, String nodeId, String zone, int version, boolean discovers)
            implements Request {
        /** Of a node without a discovery. */
        public Join(String name, String host, int port, String nodeId, String zone, int version) {
            this(name, host, port, nodeId, zone, version, false);
        }
    }

    /** A later cluster version shall wait, or not any more. */
    record HoldUpgrade(boolean held) implements Request {}

    /** A node shall give all it has away and leave. */
    record Drain(String node) implements Request {}

    /** It shall stay after all. */
    record Stay(String node) implements Request {}

    /** Each shard shall have so many replicas. */
    record SetReplicationFactor(int replicas) implements Request {}

    /** So much shall be done without being asked. */
    record SetAutomation(Automation automation) implements Request {}

    /** A shard's slots from {@code firstSlot} on shall be a shard of their own. */
    record Split(int shard, int firstSlot) implements Request {}

    /**
     * A shard shall take in the one whose slots follow its own.
     *
     * @param right that one, as the asker knows it: so that asking again does not merge the next one too;
     *     {@link CatalogOperation#NO_SHARD} for whichever it is
     */
    record Merge(int left, int right) implements Request {

        /** Whichever follows. */
        public Merge(int left) {
            this(left, CatalogOperation.NO_SHARD);
        }
    }

    /** A shard shall have a replica on a node. */
    record Add(int shard, String node) implements Request {}

    /** A shard shall have none on a node. */
    record Remove(int shard, String node) implements Request {}

    /** A replica shall move. */
    record Move(int shard, String from, String to) implements Request {}

    /** Another node shall lead a shard, and be preferred for that from now on. */
    record Transfer(int shard, String to) implements Request {}

    /** An operation shall be undone. */
    record Abandon(long operation) implements Request {}
}
