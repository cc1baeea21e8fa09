/**
 * The binary encoding shared by commands, messages and the records of the cluster's metadata. Each record type defines
 * its format in a single method. That method is used both to compute the record's size and to write the record.
 */
@NullMarked
package io.elastickv.embedded.internal.codec;

import org.jspecify.annotations.NullMarked;
