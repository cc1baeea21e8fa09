/** Hidden entries, waiting for changes, and the removal of unused pages of collections (ADR 0057). */
@NullMarked
package io.elastickv.embedded.internal.hidden;

import org.jspecify.annotations.NullMarked;
