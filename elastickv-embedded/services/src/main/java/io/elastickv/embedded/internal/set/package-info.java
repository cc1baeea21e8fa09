/** The sets and sorted sets of the Java API, whose operations run in a function at the shard's leader (ADR 0057). */
@NullMarked
package io.elastickv.embedded.internal.set;

import org.jspecify.annotations.NullMarked;
