/** Lists the maps, the watches and the memory of a cluster for operators. */
@NullMarked
package io.elastickv.embedded.internal.inventory;

import org.jspecify.annotations.NullMarked;
