/**
 * A live, read-only web page that shows the state and the traffic of a cluster.
 * {@link io.elastickv.status.StatusServer} serves the page on its own port, and {@link io.elastickv.status.StatusPage}
 * provides the content for any other web server.
 */
@NullMarked
package io.elastickv.status;

import org.jspecify.annotations.NullMarked;
