/** Generates load, and measures and prints the results. */
@NullMarked
package io.elastickv.benchmarks.measure;

import org.jspecify.annotations.NullMarked;
