/**
 * Measures a whole cluster in one process.
 *
 * <p>Large because each measurement has a class.
 */
@NullMarked
package io.elastickv.benchmarks;

import org.jspecify.annotations.NullMarked;
