/** The tool's subcommands. {@link ClientCommands} lists them. */
@NullMarked
package io.elastickv.cli.internal.command;

import org.jspecify.annotations.NullMarked;
