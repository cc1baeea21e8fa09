/** The parts that the status page shares with the report of the demos. This package is not part of the public API. */
@NullMarked
package io.elastickv.status.internal;

import org.jspecify.annotations.NullMarked;
