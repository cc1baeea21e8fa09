/** Exports and imports keys and map entries as JSON Lines, which is text with one JSON object on each line. */
@NullMarked
package io.elastickv.cli.internal.jsonl;

import org.jspecify.annotations.NullMarked;
