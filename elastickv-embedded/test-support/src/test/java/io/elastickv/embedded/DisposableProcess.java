package io.elastickv.embedded;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import io.elastickv.api.ClusterEvent;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.NodeInfo;
import io.elastickv.api.OperationInfo;
import io.elastickv.embedded.internal.common.GroupName;
import io.elastickv.embedded.internal.node.EmbeddedNode;
import io.elastickv.embedded.internal.raft.MemberId;
import io.elastickv.embedded.internal.raft.ReplicaGroup;
import io.elastickv.embedded.internal.raft.core.model.Configuration;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Collectors;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/**
 * Makes a {@link ProcessNode} disposable. The setting {@code meetingPlace} is a JDBC URL or a directory. The settings
 * {@code wait} and {@code machine} are optional. The process exits if its node fails, as it would after a failed
 * liveness probe. The commands are:
 *
 * <ul>
 *   <li>{@code cut PORT...} drops the messages from the nodes with these ports, and from no other nodes.
 *   <li>{@code blind BOOLEAN} cuts or restores the connection to the database.
 *   <li>{@code settled NAME...} checks that exactly these nodes are members, and that no group lacks a voter.
 *   <li>{@code losses} returns the number of accepted losses.
 *   <li>{@code ledger} starts the writer of a {@link Ledger}, and {@code missing KEY...} looks for its entries.
 *   <li>{@code bystander start}, {@code bystander check} and {@code bystander stop} control a {@link Bystander}.
 * </ul>
 */
final class DisposableProcess {

    /** The prefix of the line that gives the reason for the node's failure. */
    static final String FAILED = "the node has failed: ";

    static final String OK = "ok";

    private final Map<String, String> settings;
    private volatile Set<Integer> cutPorts = Set.of();
    private volatile boolean blind;
    private volatile @Nullable Bystander bystander;

    DisposableProcess(Map<String, String> settings) {
        this.settings = settings;
    }

    /** Slows a load down, so that five processes do not starve each other on a small machine. */
    static void pace() {
        LockSupport.parkNanos(10_000_000);
    }

    void configure(Elastickv builder) {
        ((Logger) LoggerFactory.getLogger("io.elastickv")).setLevel(Level.INFO);
        String place = settings.get("meetingPlace");
        builder.disposable()
                .meetingPlace(
                        place.startsWith("jdbc:")
                                ? MeetingPlace.jdbc(dataSource(place))
                                : MeetingPlace.directory(Path.of(place)))
                .faults((from, to) -> !cutPorts.contains(from.port()), System::currentTimeMillis);
        // Earlier releases lack these methods.
        if (settings.containsKey("wait")) {
            builder.waitForMeetingPlace(MeetingPlaceWait.valueOf(settings.get("wait")));
        }
        if (settings.containsKey("machine")) {
            builder.machine(settings.get("machine"));
        }
    }

    private DataSource dataSource(String url) {
        return (DataSource) Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {DataSource.class}, (proxy, method, arguments) -> {
                    if (!method.getName().equals("getConnection")) {
                        return method.invoke(this, arguments);
                    }
                    if (blind) {
                        throw new SQLException("the test has cut the connection", "08001");
                    }
                    return DriverManager.getConnection(url);
                });
    }

    void started(ElastickvNode node) {
        node.cluster().subscribe(event -> {
            if (event instanceof ClusterEvent.NodeFailed failure) {
                System.out.println(FAILED + failure.reason());
                new Thread(() -> System.exit(4), "exit").start();
            }
        });
    }

    /** Executes a command, and returns {@link #OK} unless the command has a result or has failed. */
    String answer(ElastickvNode node, List<String> command) {
        List<String> arguments = command.subList(1, command.size());
        try {
            switch (command.get(0)) {
                case "cut" ->
                    cutPorts = arguments.stream().map(Integer::valueOf).collect(Collectors.toSet());
                case "blind" -> blind = Boolean.parseBoolean(arguments.get(0));
                case "ledger" -> Ledger.startWriter(node);
                case "settled" -> {
                    return settled(node, Set.copyOf(arguments));
                }
                case "losses" -> {
                    return "" + node.statistics().acceptedLosses();
                }
                case "missing" -> {
                    return Ledger.missing(node, arguments).toString();
                }
                case "bystander" -> {
                    return bystander(node, arguments.get(0));
                }
                default -> throw new IllegalArgumentException("unknown command " + command);
            }
            return OK;
        } catch (Exception | AssertionError e) {
            return "failed: " + e.toString().replace('\n', ' ');
        }
    }

    private String bystander(ElastickvNode node, String command) throws InterruptedException {
        if (command.equals("start")) {
            bystander = new Bystander(node);
            return OK;
        }
        Bystander running = Objects.requireNonNull(bystander);
        return "" + (command.equals("stop") ? running.stop() : running.check()).toMillis();
    }

    private static String settled(ElastickvNode node, Set<String> names) {
        List<NodeInfo> members =
                node.cluster().nodes().stream().filter(NodeInfo::member).toList();
        if (!members.stream().map(NodeInfo::name).collect(Collectors.toSet()).equals(names)
                || !members.stream().allMatch(one -> one.lifecycle() == NodeInfo.Lifecycle.ACTIVE)) {
            return "the members are " + members;
        }
        int wanted = Math.min(names.size(), node.cluster().replicationFactor());
        boolean isChanging = node.cluster().operations().stream().anyMatch(OperationInfo::isRunning);
        for (Object host : ((EmbeddedNode) node).hosts().values()) {
            ReplicaGroup group = groupOf(host);
            Configuration configuration = group.status().committedConfiguration();
            // The replicas of a node on probation may stay learners.
            if (configuration.voters().size() < Math.min(2, wanted)
                    || configuration.members().size() < wanted
                    || (!configuration.learners().isEmpty() && isChanging)
                    || !configuration.members().stream().map(MemberId::node).allMatch(names::contains)) {
                return GroupName.of(group.groupId()) + " has " + configuration;
            }
        }
        return OK;
    }

    /** This class also runs on the releases, whose {@code ShardHost} is in another package. */
    private static ReplicaGroup groupOf(Object host) {
        try {
            return (ReplicaGroup) host.getClass().getMethod("group").invoke(host);
        } catch (ReflectiveOperationException e) {
            throw new LinkageError("ShardHost has no method group", e);
        }
    }
}
