/**
 * The storage seam: the interfaces through which a shard's state machine reads and writes its entries. The subpackage
 * {@code memory} implements them on top of the hash tables in {@code engine}, and {@code checkpoint} writes a store's
 * contents to disk.
 */
@NullMarked
package io.elastickv.embedded.internal.storage;

import org.jspecify.annotations.NullMarked;
