/**
 * The maps that keep a bucket's entries, off heap or on it, and what lets readers use them beside the writer. Only the
 * classes named Chronicle know the library of that name.
 */
@NullMarked
package io.elastickv.embedded.internal.storage.engine;

import org.jspecify.annotations.NullMarked;
