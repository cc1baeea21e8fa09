/**
 * The in-memory implementation of the storage interfaces. Both storage engines, heap and off-heap, use this
 * implementation (ADR 0038).
 *
 * <p>Values are stored in hash tables called buckets. Each bucket serves 256 consecutive slots. Each slot has its own
 * lock, and a shard split hands whole slots to the new store.
 *
 * <p>Each slot also keeps its keys in up to three B+trees:
 *
 * <ul>
 *   <li>in key order, for range operations;
 *   <li>in hash order, for scans;
 *   <li>in order of expiry time.
 * </ul>
 *
 * <p>A thread may acquire a bucket's lock while it holds a slot's lock, but never the other way around. Only the apply
 * thread holds the locks of two slots at once.
 */
@NullMarked
package io.elastickv.embedded.internal.storage.memory;

import org.jspecify.annotations.NullMarked;
