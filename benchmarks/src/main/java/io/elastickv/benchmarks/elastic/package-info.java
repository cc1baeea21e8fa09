/** The benchmarks of scaling and hot spots, with one process per node. */
@NullMarked
package io.elastickv.benchmarks.elastic;

import org.jspecify.annotations.NullMarked;
