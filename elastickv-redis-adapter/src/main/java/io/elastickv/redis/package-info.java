/**
 * Serves an Elastickv store to Redis clients. Start with {@link io.elastickv.redis.RedisAdapter}. The adapter depends
 * only on Elastickv's public API.
 *
 * <p>Replies and errors match Redis 7.0 in cluster mode byte for byte, with the following differences:
 *
 * <ul>
 *   <li>All values are strings. Commands for other data types and for publish/subscribe are unknown commands. Commands
 *       that load or run a script return an error.
 *   <li>{@code MGET}, {@code DEL}, {@code UNLINK}, {@code EXISTS} and {@code TOUCH} accept keys in different slots, and
 *       treat each key independently. In contrast, {@code MSET}, {@code MSETNX}, {@code RENAME}, {@code RENAMENX} and
 *       {@code COPY} are atomic and need all their keys in one slot. With keys in different slots, these five commands
 *       fail with {@code CROSSSLOT}.
 *   <li>All keys of a transaction, including the watched keys, must be in the same slot. A transaction rejects commands
 *       that access keys other than those in their arguments, such as {@code SCAN}.
 *   <li>Every node accepts every command, so clients never receive {@code MOVED}. On every node, {@code DBSIZE},
 *       {@code KEYS}, {@code SCAN}, {@code RANDOMKEY}, {@code FLUSHALL} and {@code CLUSTER COUNTKEYSINSLOT} cover the
 *       whole cluster. A client that adds up the results of all nodes therefore counts each key several times.
 *   <li>A key is between 1 byte and 64 KiB long, so the empty key is an error. A value is limited to 16 MiB, and a
 *       request to 64 MiB.
 *   <li>The errors {@code CLUSTERDOWN} and {@code TRYAGAIN} mean that the command had no effect. The error {@code ERR
 *       outcome unknown} means that the command may or may not have taken effect.
 *   <li>{@code WAIT} returns immediately, because an acknowledged write is already on a majority of its replicas. The
 *       reply is the number of replicas in that majority, not counting the leader.
 *   <li>{@code OBJECT ENCODING} and {@code OBJECT REFCOUNT} return the result that Redis would give if the value had
 *       just been set. {@code OBJECT IDLETIME} returns 0.
 *   <li>{@code CLIENT SETINFO}, {@code CLIENT NO-TOUCH}, {@code CLUSTER MYSHARDID} and the fields {@code lib-name} and
 *       {@code lib-ver} of {@code CLIENT LIST} are taken from Redis 7.2, because clients use them.
 *   <li>If a connection pipelines commands, the commands on one key take effect in order. Commands on different keys
 *       may take effect in any order, but each command takes effect before its reply is sent. Adjacent {@code GET},
 *       {@code INCR}, {@code DECR} or plain {@code SET} commands on the same key may be executed as one operation.
 * </ul>
 */
@NullMarked
package io.elastickv.redis;

import org.jspecify.annotations.NullMarked;
