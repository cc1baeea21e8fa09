/**
 * Integrates Elastickv with Bucket4j, so that all nodes share the same rate limits. See
 * {@link io.elastickv.bucket4j.ElastickvProxyManager}.
 */
@NullMarked
package io.elastickv.bucket4j;

import org.jspecify.annotations.NullMarked;
