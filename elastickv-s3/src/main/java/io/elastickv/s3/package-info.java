/** A meeting place in Amazon S3, or in a compatible object store. */
@NullMarked
package io.elastickv.s3;

import org.jspecify.annotations.NullMarked;
