/** A small shop whose instances share products, caches, sessions and locks. */
@NullMarked
package io.elastickv.samples.spring;

import org.jspecify.annotations.NullMarked;
