/** The meeting places that need no further dependency: a shared directory and a database. */
@NullMarked
package io.elastickv.embedded.internal.meeting;

import org.jspecify.annotations.NullMarked;
