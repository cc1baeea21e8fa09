/** Starts the nodes and child processes that the benchmarks measure, and provides their directories. */
@NullMarked
package io.elastickv.benchmarks.cluster;

import org.jspecify.annotations.NullMarked;
