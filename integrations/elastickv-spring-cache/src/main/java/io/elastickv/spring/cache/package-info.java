/** Caches of Spring that all nodes share. */
@NullMarked
package io.elastickv.spring.cache;

import org.jspecify.annotations.NullMarked;
