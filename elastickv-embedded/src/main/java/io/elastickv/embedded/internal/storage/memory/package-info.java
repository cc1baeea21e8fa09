/**
 * The in-memory implementation of the storage seam, which both storage engines use (ADR 0038).
 *
 * <p>Values are stored in hash tables called buckets, each of which serves 256 consecutive slots. Each slot also has up
 * to three B+trees of its keys: in key order for ranges, in hash order for scans, and in order of expiry time. A slot
 * is the unit of locking, and a split hands whole slots to the new store.
 *
 * <p>A thread may acquire a bucket's lock while it holds a slot's lock, but never the other way around. Only the apply
 * thread holds the locks of two slots at once.
 */
@NullMarked
package io.elastickv.embedded.internal.storage.memory;

import org.jspecify.annotations.NullMarked;
