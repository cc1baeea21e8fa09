/** Metrics of a node, and observations of the calls of its store. */
@NullMarked
package io.elastickv.micrometer;

import org.jspecify.annotations.NullMarked;
