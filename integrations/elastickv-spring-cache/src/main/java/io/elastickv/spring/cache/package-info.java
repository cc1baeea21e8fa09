/** Provides Spring caches that all nodes of a cluster share. */
@NullMarked
package io.elastickv.spring.cache;

import org.jspecify.annotations.NullMarked;
