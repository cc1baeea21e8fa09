/**
 * Serves an Elastickv store to Redis clients. Start with {@link io.elastickv.redis.RedisAdapter}.
 *
 * <p>Replies and errors match Redis 7.0 byte for byte, with some differences. The manual lists all differences,
 * including these:
 *
 * <ul>
 *   <li>Geospatial commands, Redis functions, {@code SORT}, {@code MONITOR}, client tracking, Redis replication and RDB
 *       files are not supported. Their commands return an error that names the feature.
 *   <li>Commands, transactions and scripts may use keys in different slots, and {@code SELECT} offers the databases 0
 *       to 15. Outside a transaction or a script, a very large {@code MGET}, {@code DEL} or {@code EXISTS} is not
 *       atomic across slots.
 *   <li>A command on a whole database, such as {@code DBSIZE} or {@code FLUSHDB}, may start or end a transaction, but
 *       is not atomic with the transaction's other commands.
 *   <li>Every node accepts every command, so clients never receive {@code MOVED}. On every node, {@code DBSIZE},
 *       {@code KEYS}, {@code SCAN}, {@code RANDOMKEY}, {@code FLUSHALL} and {@code CLUSTER COUNTKEYSINSLOT} cover the
 *       whole cluster. A client that adds up the results of all nodes therefore counts each key several times.
 *   <li>A key is between 1 byte and 64 KiB long, so the empty key is an error. A value is limited to 16 MiB, and a
 *       request to 64 MiB.
 *   <li>The errors {@code CLUSTERDOWN} and {@code TRYAGAIN} mean that the command had no effect. The error {@code ERR
 *       outcome unknown} means that the command may or may not have taken effect.
 *   <li>{@code WAIT} returns immediately, because an acknowledged write is already on a majority of its replicas. The
 *       reply is the number of replicas in that majority, not counting the leader.
 *   <li>For a string, {@code OBJECT ENCODING} and {@code OBJECT REFCOUNT} return the result that Redis would give if
 *       the value had just been set. {@code OBJECT IDLETIME} returns 0.
 *   <li>{@code CLIENT SETINFO}, {@code CLIENT NO-TOUCH}, {@code CLUSTER MYSHARDID} and the fields {@code lib-name} and
 *       {@code lib-ver} of {@code CLIENT LIST} are taken from Redis 7.2, because clients use them.
 *   <li>If the store fails to run a pipelined write, the adapter refuses the writes that wait behind it on the same
 *       connection. Other clients therefore do not see those later writes without the earlier write.
 *   <li>Scripts need the module {@code elastickv-lua} on the class path.
 * </ul>
 */
@NullMarked
package io.elastickv.redis;

import org.jspecify.annotations.NullMarked;
