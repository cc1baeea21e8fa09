package io.elastickv.samples;

import io.elastickv.api.LostMajority;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * Recovers shards that have lost their quorum. The command reports the possible data loss, and changes the cluster only
 * if the operator accepts that loss.
 */
@Command(
        name = "go-on-without",
        mixinStandardHelpOptions = true,
        description =
                "Says what is left of shards that have lost a majority of their replicas, and what would be lost if"
                        + " they went on from that; does it with --accept-loss.")
final class LossCommand implements Callable<Integer> {

    private final ClientSession session;

    @Parameters(
            paramLabel = "NODE",
            arity = "0..*",
            description = "Members whose data will never come back; not those that came back with empty directories.")
    private List<String> lostNodes = List.of();

    @Option(names = "--accept-loss", description = "What only the lost replicas had is lost for good.")
    private boolean accept;

    @Mixin
    private Waiting waiting = new Waiting();

    LossCommand(ClientSession session) {
        this.session = session;
    }

    @Override
    public Integer call() {

        Set<String> lost = new TreeSet<>(lostNodes);
        List<LostMajority> groups = accept
                ? session.admin().goOnWithout(lost, waiting.atMost())
                : session.cluster().lostMajorities(lost, waiting.atMost());
        groups.forEach(group -> session.out().println(group.loss()));
        if (groups.isEmpty()) {
            session.out().println("no shard has lost a majority of its replicas");
        } else if (accept) {
            session.out().println("done. Start lost nodes with empty directories only");
        } else {
            session.out().println("nothing was changed; --accept-loss does it");
        }
        return ExitCode.OK;
    }
}
