/**
 * The interfaces through which a shard's state machine reads and writes entries. The subpackage {@code memory}
 * implements these interfaces on top of the hash tables in the subpackage {@code engine}. The subpackage
 * {@code checkpoint} writes a store's contents to disk.
 */
@NullMarked
package io.elastickv.embedded.internal.storage;

import org.jspecify.annotations.NullMarked;
