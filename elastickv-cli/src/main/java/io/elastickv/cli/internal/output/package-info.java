/** Prints results as text or JSON. */
@NullMarked
package io.elastickv.cli.internal.output;

import org.jspecify.annotations.NullMarked;
