/**
 * The public API of Elastickv, an embeddable, linearizable and durable key-value cluster.
 *
 * <p>Start with {@link io.elastickv.api.ElastickvNode}, which represents a running node and gives access to all
 * features:
 *
 * <ul>
 *   <li>{@link io.elastickv.api.KeyValueStore} and {@link io.elastickv.api.AsyncKeyValueStore} read and write bytes.
 *   <li>{@link io.elastickv.api.DistributedMap} stores Java objects.
 *   <li>{@link io.elastickv.api.Coordination} provides locks, semaphores, latches and leader elections.
 *   <li>{@link io.elastickv.api.ClusterView}, {@link io.elastickv.api.ClusterAdmin} and
 *       {@link io.elastickv.api.Backups} monitor and operate the cluster.
 * </ul>
 *
 * <p>A failed operation throws an {@link io.elastickv.api.ElastickvException}, whose subclass indicates whether a retry
 * is safe. Parameters and return values are never null unless they are annotated with {@code Nullable}. At run time,
 * this package depends neither on the implementation nor on any third-party library.
 */
@NullMarked
package io.elastickv.api;

import org.jspecify.annotations.NullMarked;
