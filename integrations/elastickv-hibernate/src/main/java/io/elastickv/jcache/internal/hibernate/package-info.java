/**
 * Makes Hibernate's second-level cache safe in a cluster (ADR 0092). This package is not part of the API. Start reading
 * at {@code ClusterRegionFactory}.
 *
 * <p>Hibernate is an optional dependency. The provider may therefore use only {@code RegionStorage} and
 * {@code RegionEntry}, which do not refer to Hibernate's classes.
 */
@NullMarked
package io.elastickv.jcache.internal.hibernate;

import org.jspecify.annotations.NullMarked;
