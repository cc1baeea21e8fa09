package io.elastickv.samples;

import io.elastickv.cli.internal.Client;

/** Runs the command-line tool of the module {@code elastickv-cli} under its original name. */
public final class ClientMain {

    private ClientMain() {}

    /** Runs the tool, and then ends the process with the exit code of the command. */
    public static void main(String[] args) {
        System.exit(Client.run("elastickv-client", args));
    }
}
