/** Tests that enforce the boundaries between packages. */
@NullMarked
package io.elastickv.embedded.architecture;

import org.jspecify.annotations.NullMarked;
