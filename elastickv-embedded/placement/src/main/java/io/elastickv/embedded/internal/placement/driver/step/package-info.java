/** The steps of each kind of placement operation. Start reading at {@link Steps}. */
@NullMarked
package io.elastickv.embedded.internal.placement.driver.step;

import org.jspecify.annotations.NullMarked;
