/** The queries that read a shard without a log entry, and their answers. Start reading at {@link Query}. */
@NullMarked
package io.elastickv.embedded.internal.command.query;

import org.jspecify.annotations.NullMarked;
