/** The store of one replica in one database (ADR 0083). Start reading at {@code RocksStore}. */
@NullMarked
package io.elastickv.rocksdb.internal.store;

import org.jspecify.annotations.NullMarked;
