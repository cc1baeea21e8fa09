/** Collects the reads and writes of a transaction before the commit. Start reading at {@link Draft}. */
@NullMarked
package io.elastickv.embedded.internal.transaction.draft;

import org.jspecify.annotations.NullMarked;
