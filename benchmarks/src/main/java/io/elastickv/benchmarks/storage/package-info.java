/** The benchmarks of the storage engines. */
@NullMarked
package io.elastickv.benchmarks.storage;

import org.jspecify.annotations.NullMarked;
