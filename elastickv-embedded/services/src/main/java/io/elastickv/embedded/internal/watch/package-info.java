/**
 * Implements the subscriber's side of watches: cursors, long polls and the delivery of events (ADR 0030). The replicas'
 * side is {@code watch.state}, in the module {@code state}.
 */
@NullMarked
package io.elastickv.embedded.internal.watch;

import org.jspecify.annotations.NullMarked;
