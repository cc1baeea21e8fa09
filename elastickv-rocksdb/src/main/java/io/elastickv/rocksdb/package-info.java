/** The storage behind {@code StorageEngine.DISK}. Applications only add this module to their class path. */
@NullMarked
package io.elastickv.rocksdb;

import org.jspecify.annotations.NullMarked;
