/**
 * The implementation of the command-line tool. The public classes exist for the demo in this repository, and may change
 * in any release.
 *
 * <p>Large because each command has its own class.
 */
@NullMarked
package io.elastickv.cli.internal;

import org.jspecify.annotations.NullMarked;
