/**
 * The RocksDB databases of a node: their options, memory, files and lifetimes. Only this package uses RocksDB's API.
 */
@NullMarked
package io.elastickv.rocksdb.internal.db;

import org.jspecify.annotations.NullMarked;
