/**
 * Provides codecs for JSON, Kryo and Protobuf.
 *
 * <p>This package is large because the JSON codec supports two major versions of Jackson, and its helper classes must
 * stay package-private.
 */
@NullMarked
package io.elastickv.codecs;

import org.jspecify.annotations.NullMarked;
