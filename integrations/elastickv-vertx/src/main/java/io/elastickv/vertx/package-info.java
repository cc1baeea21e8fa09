/** A cluster manager for Vert.x 5. Start at {@link io.elastickv.vertx.ElastickvClusterManager}. */
@NullMarked
package io.elastickv.vertx;

import org.jspecify.annotations.NullMarked;
