/**
 * A demo cluster and a client, each an executable jar and an example of how to use the library.
 *
 * <p>Large because each command of the two programs has a class.
 */
@NullMarked
package io.elastickv.samples;

import org.jspecify.annotations.NullMarked;
