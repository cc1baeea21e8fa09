package io.elastickv.cli.internal;

import io.elastickv.api.LostMajority;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * Recovers shards that have lost their quorum. The command reports the possible data loss, and changes the cluster only
 * if the operator accepts that loss.
 */
@Command(
        name = "go-on-without",
        description = "Recovers shards that have lost a majority of their replicas. Reports which replicas "
                + "remain and which data would be lost by continuing from them. Changes nothing unless "
                + "--accept-loss is given.")
final class LossCommand extends WaitingCommand {

    @Parameters(
            paramLabel = "NODE",
            arity = "0..*",
            description = "The members whose data is permanently lost. Do not list members that have restarted with"
                    + " an empty data directory.")
    private List<String> lostNodes = List.of();

    @Option(
            names = "--accept-loss",
            description = "Performs the recovery. Data that existed only on the lost replicas is lost permanently.")
    private boolean accept;

    @Override
    public Integer call() {
        Set<String> lost = new TreeSet<>(lostNodes);
        List<LostMajority> groups = accept
                ? session().admin().goOnWithout(lost, maxWait())
                : session().cluster().lostMajorities(lost, maxWait());
        List<String> lines = new ArrayList<>();
        groups.forEach(group -> lines.add(group.loss()));
        if (groups.isEmpty()) {
            lines.add("no shard has lost a majority of its replicas");
        } else if (accept) {
            lines.add("done. Start lost nodes with empty directories only");
        } else {
            lines.add("nothing was changed; --accept-loss does it");
        }
        return succeed(
                Json.of("lostMajorities", groups).and("recovered", accept && !groups.isEmpty()), lines.toArray());
    }
}
