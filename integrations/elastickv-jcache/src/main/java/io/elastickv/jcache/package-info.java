/** Provides JCache (JSR 107) caches that are stored in the distributed maps of a node. */
@NullMarked
package io.elastickv.jcache;

import org.jspecify.annotations.NullMarked;
