/** Functions that run on the node that leads their key. */
@NullMarked
package io.elastickv.embedded.internal.function;

import org.jspecify.annotations.NullMarked;
