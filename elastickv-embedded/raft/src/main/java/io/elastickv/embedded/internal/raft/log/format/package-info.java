/** Encodes and decodes the frames in the files of the write-ahead log. */
@NullMarked
package io.elastickv.embedded.internal.raft.log.format;

import org.jspecify.annotations.NullMarked;
