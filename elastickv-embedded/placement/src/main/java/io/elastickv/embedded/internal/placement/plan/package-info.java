/**
 * The planner, which decides which placement operations to start.
 * {@link io.elastickv.embedded.internal.placement.plan.Planner} is a pure function with three inputs: a consistent
 * snapshot of the cluster's metadata, the loads and the time. The result lists the operations to start and the actions
 * that were considered but skipped, each with a reason.
 *
 * <p>The planner reads no clock, uses no randomness, performs no I/O and keeps no state between calls. The order of its
 * inputs is irrelevant, and ties are broken by id and name. The same input therefore produces the same plan on every
 * node.
 *
 * <h2>A planning pass</h2>
 *
 * A planning pass is one run of the planner. The pass starts with a model of the future cluster, in which all running
 * operations have succeeded. Each newly planned operation updates the model, so that no problem is solved twice. The
 * {@link io.elastickv.embedded.internal.placement.plan.model.Rule rules} are applied in this order:
 *
 * <ol>
 *   <li>Disposable nodes that are stopping or lost are emptied, even if their shards have to shrink. Later rules leave
 *       these shards alone.
 *   <li>The planner repairs replication, starting with the shards that are closest to losing their quorum. It replaces
 *       the replicas of nodes that have been down for longer than the grace period. It enforces the replication factor
 *       and removes the leftovers of failed operations. Replicas change only while the shard has a quorum, and a new
 *       replica is always added before an old replica is removed. In a small cluster, a new disposable node then gets a
 *       replica of every shard. Finally, the planner spreads the voters over the zones and machines.
 *   <li>Each draining node is emptied. First its leaderships move to other nodes, and then its replicas. Finally, the
 *       node is removed from the cluster.
 *   <li>A key that causes nearly all the load of a hot shard gets hot-key relief, which spreads the key's reads over
 *       the replicas and limits its writes.
 *   <li>The planner takes load off overloaded nodes. Among leadership transfers, replica moves and splits, it chooses
 *       the operation that evens out the most load for the least effort. If a shard is split, the pieces are sized to
 *       fit the other nodes' spare capacity.
 *   <li>Adjacent shards that have been cold (almost idle) for a long time are merged.
 *   <li>Leaderships return to the node that is recorded as each shard's preferred leader, and are balanced among the
 *       nodes.
 *   <li>Shards that are too large are split. Splits also even out the leaders' work. With only a few shards per node,
 *       leadership transfers may be too coarse to bring every node within 10 % of the mean load. The planner then
 *       splits a shard, but only if it has no other work and some other node is saturated or leads no shard.
 *   <li>The number of replicas per node is balanced, as far as that is possible without unbalancing the load.
 *   <li>When there is no other work, a split is undone if both halves have had the same leader and the same replica
 *       nodes for a long time.
 * </ol>
 *
 * <h2>Load</h2>
 *
 * Load is expressed as a single cost in CPU nanoseconds per second. Every replica spends CPU time on applying log
 * entries, and the leader spends additional time on each operation and byte.
 *
 * <p>Cheap operations are based on the average load over a few seconds. These operations are leadership transfers,
 * splits, and moves of small shards.
 *
 * <p>The planner also keeps a 30-second average of the load. Two kinds of operation start only if both the short-term
 * average and the 30-second average show an imbalance:
 *
 * <ul>
 *   <li>moving a replica of a large shard;
 *   <li>correcting a small difference in the work that the nodes do as leaders.
 * </ul>
 *
 * <p>Client operations are processed in batches. Spreading them over more nodes makes the batches smaller, so each
 * operation costs more. The planner therefore normally spreads load only if one node is short of CPU capacity and
 * another node has spare capacity (see {@link io.elastickv.embedded.internal.placement.plan.Shortage}).
 *
 * <p>In two cases, the planner ignores CPU capacity and compares only the nodes' shares of the load:
 *
 * <ul>
 *   <li>Every shard's load is roughly proportional to its number of slots.
 *   <li>The nodes do not report their CPU utilization.
 * </ul>
 *
 * <h2>Why the planner converges</h2>
 *
 * <ul>
 *   <li>Balancing has two configurable thresholds. It starts when a node's load exceeds {@code mean * start}, and stops
 *       at the lower value {@code mean * stop}. A node between the thresholds sheds load only if its balancing is
 *       already in progress. The planner tells this from the history of recent operations (see
 *       {@link io.elastickv.embedded.internal.placement.plan.SpreadingNodes}).
 *   <li>A leadership transfer or a replica move between two nodes must lower the higher of their loads by at least the
 *       setting {@code gain}. Every such operation therefore lowers the sum of the squares of all nodes' loads, by at
 *       least {@code 2 * movedLoad * gain}. For example, moving a load of 2 turns the loads 10 and 4 into 8 and 6, and
 *       the sum falls from 116 to 100. The sum cannot fall below zero, so under a constant load the planner eventually
 *       stops.
 *   <li>Evening out the number of leaders or replicas per node must not create new work for load balancing. A move for
 *       that purpose therefore must not raise a node's total load above the level at which load balancing is satisfied.
 *       That level is the mean load times the setting {@code stop} (by default 1.1).
 *   <li>The planner does not move a shard that has much less load than the average shard on the same node.
 *   <li>A shard that was moved is left alone for a cooldown period.
 *   <li>The number of leadership transfers per minute is limited, which bounds the churn when the load changes faster
 *       than the planner can follow.
 *   <li>If more than one node is temporarily unreachable for every 50 active nodes, the planner moves no replicas for
 *       balancing.
 * </ul>
 *
 * <h2>Sources</h2>
 *
 * <ul>
 *   <li>TiKV's placement driver accounts for running operations in the next decision, limits the operations per store,
 *       and balances leaders before regions.
 *   <li>CockroachDB's allocator and store rebalancer split a range where its load is halved, and move replicas and
 *       leases by load. This planner adopts three further ideas from CockroachDB. Each move must bring a minimum
 *       improvement. The overload threshold is relative to the mean load. An unreachable node's replicas are replaced
 *       only after five minutes.
 *   <li>DynamoDB isolates a hot item and refuses splits that cannot help (Elhemali et al., USENIX ATC 2022).
 *   <li>The sum of squares is the usual potential function for diffusive load balancing (Cybenko, 1989).
 *   <li>Hot keys are detected with the Space-Saving algorithm (Metwally et al., 2005).
 * </ul>
 */
@NullMarked
package io.elastickv.embedded.internal.placement.plan;

import org.jspecify.annotations.NullMarked;
