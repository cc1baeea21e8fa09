package io.elastickv.embedded.internal.node;

import io.elastickv.embedded.internal.common.ClusterVersion;
import io.elastickv.embedded.internal.node.base.Callbacks;
import io.elastickv.embedded.internal.node.base.NodeConfig;
import io.elastickv.embedded.internal.node.base.NodeThreads;
import io.elastickv.embedded.internal.replicas.replica.LocalShard;
import io.elastickv.embedded.internal.routing.Router;
import io.elastickv.embedded.internal.transport.Rpc;
import java.util.Map;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * The parts of a node that a replication engine provides to the {@link NodeServices}.
 *
 * @param shards a live, thread-safe view of this node's open replicas by group ID
 * @param clock the wall clock, corrected to agree with the majority of the members. Log timestamps, key expiry and
 *     transactions must all use this clock.
 * @param clusterId supplies the cluster ID, which is empty until the cluster has formed
 */
public record ServiceContext(
        NodeConfig config,
        Rpc rpc,
        Router router,
        Map<Integer, ? extends LocalShard> shards,
        NodeThreads threads,
        Callbacks callbacks,
        LongSupplier clock,
        ClusterVersion version,
        Supplier<String> clusterId) {}
