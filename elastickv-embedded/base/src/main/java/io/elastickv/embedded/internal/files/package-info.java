/**
 * The file operations that the log and the checkpoints use. The operations are behind an interface so that tests can
 * inject faults, power failures and virtual time.
 */
@NullMarked
package io.elastickv.embedded.internal.files;

import org.jspecify.annotations.NullMarked;
