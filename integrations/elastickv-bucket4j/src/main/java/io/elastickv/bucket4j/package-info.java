/** Rate limits of Bucket4j that all nodes share. */
@NullMarked
package io.elastickv.bucket4j;

import org.jspecify.annotations.NullMarked;
