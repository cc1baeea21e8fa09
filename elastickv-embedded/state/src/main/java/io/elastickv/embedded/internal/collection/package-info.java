/**
 * Stores hashes, sets, sorted sets, lists and streams in the entries of the store (ADR 0057). The Java API and the
 * Redis adapter share this code. This package is not part of the API and may change in any release.
 *
 * <p>No class of this package is thread-safe. Byte arrays are shared without copying, so a caller must not modify an
 * array that it has passed in or received.
 */
@NullMarked
package io.elastickv.embedded.internal.collection;

import org.jspecify.annotations.NullMarked;
