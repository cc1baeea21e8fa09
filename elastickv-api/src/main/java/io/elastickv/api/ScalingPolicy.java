package io.elastickv.api;

import java.time.Duration;
import java.util.Objects;

/**
 * Specifies when the cluster asks its {@link NodeProvisioner} for more nodes and when the cluster drains nodes.
 * Decisions are based on <em>utilisation</em>, which is the total number of operations per second divided by the total
 * capacity of the nodes.
 *
 * <pre>{@code
 * // Between 3 and 12 nodes, each of which can handle 20,000 operations per second.
 * ScalingPolicy policy = ScalingPolicy.of(20_000, 3, 12).withTargetUtilisation(0.5);
 * }</pre>
 *
 * <ul>
 *   <li>If utilisation stays above {@code targetUtilisation} for the duration {@code addAfter}, the cluster requests
 *       more nodes. The cluster asks for enough nodes to bring utilisation down to the target.
 *   <li>If the cluster has had more nodes than it needs for the duration {@code removeAfter}, it drains and removes the
 *       surplus nodes. It keeps a margin, so that it does not need a new node right afterwards: utilisation must stay
 *       at or below 85 % ({@link #SLACK}) of the target.
 *   <li>If there are fewer than {@code minNodes} nodes, the cluster requests the missing nodes without waiting for the
 *       duration {@code addAfter}.
 *   <li>The cluster does not scale by load while any node is joining, being drained or unreachable, or during the
 *       {@code cooldown} after the set of nodes has changed. However, if a running drain would leave fewer than
 *       {@code minNodes} nodes, the cluster requests a new node at once.
 * </ul>
 *
 * @param operationsPerNode the number of operations per second that one node can handle, measured with the
 *     application's workload and hardware
 * @param targetUtilisation the share of the nodes' capacity that should be in use, greater than 0 and at most 1
 * @param minNodes the minimum number of nodes; the cluster also does not shrink below its replication factor
 * @param maxNodes the maximum number of nodes
 * @param addAfter how long utilisation must be too high before nodes are added
 * @param removeAfter how long utilisation must be too low before nodes are drained
 * @param cooldown how long the cluster waits after a change before making another change
 */
public record ScalingPolicy(
        double operationsPerNode,
        double targetUtilisation,
        int minNodes,
        int maxNodes,
        Duration addAfter,
        Duration removeAfter,
        Duration cooldown) {

    /**
     * The safety margin for removing nodes. The cluster removes nodes only if utilisation afterwards is at most this
     * factor times the target utilisation.
     */
    public static final double SLACK = 0.85;

    /**
     * Creates a policy.
     *
     * @param operationsPerNode the number of operations per second that one node can handle, measured with the
     *     application's workload and hardware
     * @param targetUtilisation the share of the nodes' capacity that should be in use, greater than 0 and at most 1
     * @param minNodes the minimum number of nodes; the cluster also does not shrink below its replication factor
     * @param maxNodes the maximum number of nodes
     * @param addAfter how long utilisation must be too high before nodes are added
     * @param removeAfter how long utilisation must be too low before nodes are drained
     * @param cooldown how long the cluster waits after a change before making another change
     * @throws IllegalArgumentException if a value is out of range; the message names the value
     */
    public ScalingPolicy {
        if (!(operationsPerNode > 0) || Double.isInfinite(operationsPerNode)) {
            throw new IllegalArgumentException("operationsPerNode = " + operationsPerNode + ": must be above 0");
        }
        if (!(targetUtilisation > 0) || targetUtilisation > 1) {
            throw new IllegalArgumentException(
                    "targetUtilisation = " + targetUtilisation + ": must be above 0 and at most 1");
        }
        if (minNodes < 1 || maxNodes < minNodes) {
            throw new IllegalArgumentException(
                    "minNodes = " + minNodes + ", maxNodes = " + maxNodes + ": must be 1 <= minNodes <= maxNodes");
        }
        if (Objects.requireNonNull(addAfter, "addAfter").isNegative()
                || Objects.requireNonNull(removeAfter, "removeAfter").isNegative()
                || Objects.requireNonNull(cooldown, "cooldown").isNegative()) {
            throw new IllegalArgumentException("addAfter = " + addAfter + ", removeAfter = " + removeAfter
                    + ", cooldown = " + cooldown + ": must not be negative");
        }
    }

    /**
     * Creates a policy with these default settings:
     *
     * <ul>
     *   <li>The target utilisation is 60 % of the nodes' capacity.
     *   <li>Nodes are added after utilisation has been too high for 30 seconds.
     *   <li>Nodes are removed after utilisation has been too low for 5 minutes.
     *   <li>After each change, the cluster waits 2 minutes before the next change.
     * </ul>
     *
     * @param operationsPerNode the number of operations per second that one node can handle
     * @param minNodes the minimum number of nodes, at least 1
     * @param maxNodes the maximum number of nodes, at least {@code minNodes}
     * @return the policy
     * @throws IllegalArgumentException if a value is out of range
     */
    public static ScalingPolicy of(double operationsPerNode, int minNodes, int maxNodes) {
        return new ScalingPolicy(
                operationsPerNode,
                0.6,
                minNodes,
                maxNodes,
                Duration.ofSeconds(30),
                Duration.ofMinutes(5),
                Duration.ofMinutes(2));
    }

    /**
     * Returns a copy of this policy with a different target utilisation.
     *
     * @param other the target utilisation, greater than 0 and at most 1
     * @return the modified copy
     * @throws IllegalArgumentException if the value is out of range
     */
    public ScalingPolicy withTargetUtilisation(double other) {
        return new ScalingPolicy(operationsPerNode, other, minNodes, maxNodes, addAfter, removeAfter, cooldown);
    }

    /**
     * Returns a copy of this policy with different times.
     *
     * @param otherAddAfter how long utilisation must be too high before nodes are added
     * @param otherRemoveAfter how long utilisation must be too low before nodes are drained
     * @param otherCooldown how long the cluster waits after a change before making another change
     * @return the modified copy
     * @throws IllegalArgumentException if a duration is negative
     */
    public ScalingPolicy withTimes(Duration otherAddAfter, Duration otherRemoveAfter, Duration otherCooldown) {
        return new ScalingPolicy(
                operationsPerNode,
                targetUtilisation,
                minNodes,
                maxNodes,
                otherAddAfter,
                otherRemoveAfter,
                otherCooldown);
    }
}
