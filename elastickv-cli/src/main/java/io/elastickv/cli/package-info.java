/** The command-line tool for inspecting and operating a running cluster. */
@NullMarked
package io.elastickv.cli;

import org.jspecify.annotations.NullMarked;
