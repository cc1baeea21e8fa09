/**
 * Benchmarks of a whole cluster, whose nodes run either in this process or in child processes.
 *
 * <p>This package is large because each benchmark has its own class.
 */
@NullMarked
package io.elastickv.benchmarks;

import org.jspecify.annotations.NullMarked;
