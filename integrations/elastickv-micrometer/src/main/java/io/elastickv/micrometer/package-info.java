/**
 * Integrates Elastickv with Micrometer. {@link io.elastickv.micrometer.ElastickvMetrics} publishes the metrics of a
 * node, and {@link io.elastickv.micrometer.ObservedStores} times and traces the operations of its store and maps.
 */
@NullMarked
package io.elastickv.micrometer;

import org.jspecify.annotations.NullMarked;
