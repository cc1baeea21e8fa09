/**
 * A demo cluster and a command-line client. Each is an executable jar and an example of how to use the library.
 *
 * <p>Large because each command of the two programs has its own class.
 */
@NullMarked
package io.elastickv.samples;

import org.jspecify.annotations.NullMarked;
