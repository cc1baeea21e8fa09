/** Benchmarks of a whole cluster, whose nodes run either in this process or in child processes. */
@NullMarked
package io.elastickv.benchmarks;

import org.jspecify.annotations.NullMarked;
