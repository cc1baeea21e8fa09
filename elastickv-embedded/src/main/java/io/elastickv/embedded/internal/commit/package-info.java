/** Two-phase commit over slots, and the locks that it takes (ADR 0031). */
@NullMarked
package io.elastickv.embedded.internal.commit;

import org.jspecify.annotations.NullMarked;
