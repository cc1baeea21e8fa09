/** The load reports that nodes send once per second, and their aggregation on the leader of the catalog. */
@NullMarked
package io.elastickv.embedded.internal.placement.load;

import org.jspecify.annotations.NullMarked;
