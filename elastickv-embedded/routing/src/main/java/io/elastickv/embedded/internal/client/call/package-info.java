/** Turns each call of the key-value API into commands and queries, and converts their results. */
@NullMarked
package io.elastickv.embedded.internal.client.call;

import org.jspecify.annotations.NullMarked;
