/**
 * Makes Elastickv's cluster-wide locks available to Spring Integration. See
 * {@link io.elastickv.spring.integration.ElastickvLockRegistry}.
 */
@NullMarked
package io.elastickv.spring.integration;

import org.jspecify.annotations.NullMarked;
