/**
 * Integrates Elastickv with Spring Session, so that all nodes share the same HTTP sessions. See
 * {@link io.elastickv.spring.session.ElastickvSessionRepository}.
 */
@NullMarked
package io.elastickv.spring.session;

import org.jspecify.annotations.NullMarked;
