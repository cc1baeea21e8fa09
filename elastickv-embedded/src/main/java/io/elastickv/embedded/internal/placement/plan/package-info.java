/**
 * The planner, which decides which placement operations to start.
 * {@link io.elastickv.embedded.internal.placement.plan.Planner} is a pure function of a consistent snapshot of the
 * catalog, the loads and the time. The planner returns operations with their reasons, and also the actions that it did
 * not take and why.
 *
 * <p>The planner reads no clock, uses no randomness, performs no I/O and keeps no state between calls. The order of its
 * inputs is irrelevant, and ties are broken by id and name. The same input therefore produces the same plan on every
 * node.
 *
 * <h2>A planning pass</h2>
 *
 * A planning pass is one run of the planner. It starts from a model of the cluster as it will be once all running
 * operations have succeeded. Each planned operation updates the model, so that no problem is solved twice. The
 * {@link io.elastickv.embedded.internal.placement.plan.Rule rules} are applied in this order:
 *
 * <ol>
 *   <li>Replication is repaired, starting with the shards that are closest to losing their quorum. Replicas are
 *       replaced if their nodes have been down for longer than the configured grace period. The replication factor is
 *       enforced, and the leftovers of failed operations are removed. A replica is always added before another is
 *       removed, and only while the shard has a quorum. Replicas are then spread over the zones.
 *   <li>Draining nodes transfer their leaderships, then move their replicas, and are then removed from the cluster.
 *   <li>A key that causes nearly all the load of a hot shard gets hot-key relief, which spreads the key's reads over
 *       the replicas and limits its writes.
 *   <li>Load is spread from overloaded nodes by leadership transfers, replica moves and splits, whichever evens out the
 *       most load for the least effort. A shard is divided into pieces that fit the other nodes' spare capacity.
 *   <li>Adjacent shards that have been cold (almost idle) for a long time are merged.
 *   <li>Leaderships return to the node that is recorded as each shard's preferred leader, and are balanced among the
 *       nodes.
 *   <li>Shards that are too large are split. When there is no other work and the nodes are not saturated, a split also
 *       evens out nodes that lead so few shards that transfers cannot bring them to within 10 % of the mean.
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
 * <p>Leadership transfers, splits and moves of small shards are based on the average load over a few seconds. Before
 * the planner moves a replica of a large shard, the 30-second average must show the imbalance too. The 30-second
 * average must also agree before the planner corrects a small imbalance in the load from the shards that each node
 * leads.
 *
 * <p>Client operations are processed in batches. Spreading them over more nodes makes the batches smaller, so each
 * operation costs more. The planner therefore normally spreads load only if one node is short of CPU capacity and
 * another node has spare capacity (see {@link io.elastickv.embedded.internal.placement.plan.Shortage}).
 *
 * <p>In two cases, the planner ignores CPU capacity and compares only the nodes' shares of the load: if every shard's
 * load is roughly proportional to its number of slots, or if the nodes do not report their CPU utilization.
 *
 * <h2>Why the planner converges</h2>
 *
 * <ul>
 *   <li>Balancing starts only when a node's load exceeds the mean by the configured factor {@code start}. It continues
 *       until the load has fallen to the mean times the lower factor {@code stop}. The recent operations in the catalog
 *       tell the planner that balancing has started (see {@link io.elastickv.embedded.internal.placement.plan.Relief}).
 *   <li>A leadership transfer or a replica move involves two nodes, and must lower the maximum of their loads by at
 *       least the configured amount {@code gain}. Each operation thus lowers the sum of the squares of all nodes' loads
 *       by at least {@code 2 * movedLoad * gain}. The sum cannot fall forever, so under a constant load there can be
 *       neither a cycle nor an endless sequence of operations.
 *   <li>An operation that balances a secondary measure, such as the number of leaders or replicas per node, must not
 *       raise a node's total load above the level at which load balancing stops ({@code stop} times the mean).
 *   <li>A shard is not moved if it causes much less load than the average shard on its node.
 *   <li>A shard that was moved is left alone for a cooldown period.
 *   <li>The number of leadership transfers per minute is limited, which bounds the churn when the load changes faster
 *       than the planner can follow.
 *   <li>While more than one node per 50 active nodes is temporarily unreachable, no replica is moved for balancing.
 * </ul>
 *
 * <h2>Sources</h2>
 *
 * <ul>
 *   <li>TiKV's placement driver accounts for running operations in the next decision, limits the operations per store,
 *       and balances leaders before regions.
 *   <li>CockroachDB's allocator and store rebalancer split ranges at the middle of their load, and move replicas and
 *       leases by load. This planner also adopts their minimum improvement per move, their overload threshold relative
 *       to the mean load, and their five-minute wait before the replicas of an unreachable node are replaced.
 *   <li>DynamoDB isolates a hot item and refuses splits that cannot help (Elhemali et al., USENIX ATC 2022).
 *   <li>The sum of squares is the usual potential function for diffusive load balancing (Cybenko, 1989).
 *   <li>Hot keys are detected with the Space-Saving algorithm (Metwally et al., 2005).
 * </ul>
 *
 * <p>Large because each rule has its own class, and all rules work on the tables of one planning pass.
 */
@NullMarked
package io.elastickv.embedded.internal.placement.plan;

import org.jspecify.annotations.NullMarked;
