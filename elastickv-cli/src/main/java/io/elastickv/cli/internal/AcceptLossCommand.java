package io.elastickv.cli.internal;

import picocli.CommandLine.Command;

/** Lets a cluster of disposable nodes continue from its best remaining copy. */
@Command(
        name = "accept-loss",
        description = "Lets a cluster of disposable nodes continue after the loss of a majority or of all instances."
                + " The cluster continues from the surviving replicas, or from the meeting place. Acknowledged writes"
                + " may be lost permanently. Pass --meeting-place, or the address of a running instance as --seeds.")
final class AcceptLossCommand extends WaitingCommand {

    @Override
    public Integer call() {
        // session().admin() would wait for a cluster, but after the loss of all instances there is none.
        String loss = session().node().admin().acceptLoss(maxWait());
        return succeed(Json.of("loss", loss), loss, "accepted. The cluster continues within about half a minute");
    }
}
