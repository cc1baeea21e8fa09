/** Functions that run on the node that leads their key. */
@NullMarked
package io.elastickv.embedded.internal.client.function;

import org.jspecify.annotations.NullMarked;
