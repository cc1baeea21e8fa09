/** Carries the messages of topics and Redis channels (ADR 0061). */
@NullMarked
package io.elastickv.embedded.internal.topic;

import org.jspecify.annotations.NullMarked;
