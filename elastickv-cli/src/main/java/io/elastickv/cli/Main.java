package io.elastickv.cli;

import io.elastickv.cli.internal.Client;

/** The entry point of the command-line tool. Run the tool with {@code --help} for a list of its commands. */
public final class Main {

    private Main() {}

    /**
     * Runs the tool, and then ends the process with the exit code of the command.
     *
     * @param args the options and the command; without a command, the tool reads commands from standard input
     */
    public static void main(String[] args) {
        System.exit(Client.run("elastickv-cli", args));
    }
}
