/**
 * The binary encoding shared by commands, messages and the catalog's records. A record defines its format in a single
 * method, which is used both to compute the record's size and to write the record.
 */
@NullMarked
package io.elastickv.embedded.internal.codec;

import org.jspecify.annotations.NullMarked;
