/**
 * The implementation of the command-line tool. The public classes exist for the demo in this repository, and may change
 * in any release.
 */
@NullMarked
package io.elastickv.cli.internal;

import org.jspecify.annotations.NullMarked;
