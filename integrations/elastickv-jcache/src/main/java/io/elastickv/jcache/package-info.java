/** A provider of JCache (JSR 107) on the maps of a node. */
@NullMarked
package io.elastickv.jcache;

import org.jspecify.annotations.NullMarked;
