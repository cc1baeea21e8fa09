/** What nodes report of their loads each second, and how the leader of the catalog puts the reports together. */
@NullMarked
package io.elastickv.embedded.internal.placement.load;

import org.jspecify.annotations.NullMarked;
