/**
 * The one way in which commands, messages and the catalog's records are written and read. A record says once how it is
 * written; its size is found by counting.
 */
@NullMarked
package io.elastickv.embedded.internal.codec;

import org.jspecify.annotations.NullMarked;
