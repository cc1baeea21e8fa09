/** A web application whose instances share counters. */
@NullMarked
package io.elastickv.samples.spring;

import org.jspecify.annotations.NullMarked;
