/** Provides codecs for JSON, Kryo and Protobuf. */
@NullMarked
package io.elastickv.codecs;

import org.jspecify.annotations.NullMarked;
