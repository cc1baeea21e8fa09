/** Runs temporary Elastickv clusters in tests. Start with {@link io.elastickv.junit.ElastickvExtension}. */
@NullMarked
package io.elastickv.junit;

import org.jspecify.annotations.NullMarked;
