/** Ships the committed log of all groups to the meeting place (ADR 0087). Start reading at {@code LogShipper}. */
@NullMarked
package io.elastickv.embedded.internal.lifecycle.shipping;

import org.jspecify.annotations.NullMarked;
