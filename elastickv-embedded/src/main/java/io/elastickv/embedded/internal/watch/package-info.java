/** The watcher's side of change streams: cursors, long polls and subscriptions (ADR 0030). */
@NullMarked
package io.elastickv.embedded.internal.watch;

import org.jspecify.annotations.NullMarked;
