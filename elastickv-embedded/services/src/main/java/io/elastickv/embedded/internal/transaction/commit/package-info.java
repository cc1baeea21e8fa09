/**
 * Locks keys, commits transactions across shards, and resolves abandoned commits. Start reading at {@link Coordinator}.
 */
@NullMarked
package io.elastickv.embedded.internal.transaction.commit;

import org.jspecify.annotations.NullMarked;
