/** Reads and writes backup files. */
@NullMarked
package io.elastickv.embedded.internal.backup.file;

import org.jspecify.annotations.NullMarked;
