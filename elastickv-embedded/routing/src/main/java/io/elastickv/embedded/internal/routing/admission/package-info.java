/** Limits the requests in flight, and holds back or refuses the writes that a full node cannot store. */
@NullMarked
package io.elastickv.embedded.internal.routing.admission;

import org.jspecify.annotations.NullMarked;
