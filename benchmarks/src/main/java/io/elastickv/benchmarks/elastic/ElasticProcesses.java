package io.elastickv.benchmarks.elastic;

import io.elastickv.api.ElastickvNode;
import io.elastickv.benchmarks.cluster.ChildJvm;
import io.elastickv.embedded.LoadSpreading;
import io.elastickv.samples.LocalCluster;
import java.lang.ProcessBuilder.Redirect;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/** A cluster whose members run in separate processes, with a storageless client node in this process. */
final class ElasticProcesses implements AutoCloseable {
    private static final Duration WAIT_TIMEOUT = Duration.ofMinutes(2);
    private static final List<String> JVM_OPTIONS = List.of("-Xmx256m", "-XX:+UseSerialGC");

    private final LocalCluster<ChildJvm> members;
    private final ElastickvNode client;
    private final Map<String, LocalCluster.Member> settings = new HashMap<>();

    /** Starts {@code count} members, which the quota does not limit yet, and waits until the cluster is ready. */
    ElasticProcesses(Path directory, int count, ElasticSetup setup) {
        members = new LocalCluster<>(directory, member -> {
            settings.put(member.name(), member);
            List<String> command = ChildJvm.command(
                    JVM_OPTIONS, setup.classPath(), ElasticProcesses.class, member.toArgument(), setup.spreading());
            ChildJvm child = ChildJvm.start("node " + member.name(), command, Redirect.INHERIT);
            setup.quota().add(child.process().pid());
            return child;
        });
        members.form(count, child -> child.ask("ready"));
        client = members.client()
                .eventLoops(1)
                .requestTimeout(Duration.ofSeconds(10))
                .start();
        client.awaitReady(WAIT_TIMEOUT);
    }

    /** The entry point of a member's process. */
    public static void main(String[] args) {
        ChildJvm.serve(() -> {
            ElastickvNode node = LocalCluster.Member.parse(args[0])
                    .builder()
                    .shards(8)
                    .eventLoops(1)
                    .spreadLoad(LoadSpreading.valueOf(args[1]))
                    .replaceDeadNodesAfter(Duration.ofMinutes(5))
                    .start();
            node.awaitReady(WAIT_TIMEOUT);
            return request -> {
                if (request[0].equals("close")) {
                    node.close();
                }
                return request[0];
            };
        });
    }

    /** Starts a node that joins the cluster, and waits until the node is ready. */
    void add() {
        members.add().ask("ready");
    }

    /** Closes a member, starts it again with its data, and waits until the member is ready. */
    void restart(String name) {
        members.node(name).ask("close");
        members.stop(name);
        members.start(Objects.requireNonNull(settings.get(name))).ask("ready");
    }

    ElastickvNode client() {
        return client;
    }

    /** Returns the names of the members. */
    List<String> running() {
        return members.names();
    }

    /** Returns the process IDs of the members, in the order of {@link #running}. */
    List<Long> pids() {
        return members.nodes().stream().map(child -> child.process().pid()).toList();
    }

    @Override
    public void close() {
        client.close();
        members.close();
    }
}
