/** Values that several layers exchange and none of them owns. */
@NullMarked
package io.elastickv.embedded.internal.common;

import org.jspecify.annotations.NullMarked;
