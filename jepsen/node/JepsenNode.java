import io.elastickv.api.ClusterEvent;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.UnavailableException;
import io.elastickv.embedded.Elastickv;
import io.elastickv.embedded.MeetingPlace;
import io.elastickv.embedded.MeetingPlaceWait;
import io.elastickv.embedded.StorageEngine;
import io.elastickv.jgroupsraft.JGroupsRaft;
import io.elastickv.redis.RedisAdapter;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine;
import picocli.CommandLine.Option;

/**
 * The application that the Jepsen tests run on each machine. It embeds one node, and serves a Redis port and an
 * {@linkplain Session application port}. The process exits when the node fails.
 */
public final class JepsenNode implements Callable<Integer> {

    private static final Duration READY_TIMEOUT = Duration.ofSeconds(10);

    @Option(names = "--name", required = true)
    private String name;

    @Option(names = "--host", required = true)
    private String host;

    @Option(names = "--port", required = true)
    private int port;

    @Option(names = "--redis-port", required = true)
    private int redisPort;

    @Option(names = "--application-port", required = true)
    private int applicationPort;

    @Option(names = "--data", required = true)
    private Path data;

    @Option(names = "--seeds", split = ",")
    private List<String> seeds = List.of();

    @Option(names = "--join", split = ",")
    private List<String> join = List.of();

    @Option(names = "--lease-reads")
    private boolean leaseReads;

    /** The storage, or null for the node's default. */
    @Option(names = "--storage")
    private StorageEngine storage;

    /** The founding members on the jgroups-raft engine. Without them, the node uses the default engine. */
    @Option(names = "--jgroups-raft-members", split = ",")
    private List<String> members = List.of();

    /** The directory in which disposable instances meet, or null if the node is not disposable. */
    @Option(names = "--meeting-place")
    private Path meetingPlace;

    public static void main(String[] args) {
        System.exit(new CommandLine(new JepsenNode())
                .setExecutionExceptionHandler((e, line, parsed) -> {
                    e.printStackTrace();
                    System.err.println("stopped: " + e); // The tests report the last line of the log.
                    return 1;
                })
                .execute(args));
    }

    @Override
    public Integer call() throws IOException {
        ElastickvNode node = builder().start();
        node.cluster().subscribe(event -> {
            if (event instanceof ClusterEvent.NodeFailed failed) {
                System.err.println("stopped: " + failed.reason());
                Runtime.getRuntime().halt(1);
            }
        });
        RedisAdapter.builder(node)
                .bind(host, redisPort)
                .mode(RedisAdapter.Mode.HYBRID)
                .start();
        awaitReady(node);
        Watchers watchers = new Watchers(node);
        try (ServerSocket server = new ServerSocket(applicationPort, 0, InetAddress.getByName(host))) {
            System.out.println("ready " + name);
            while (true) {
                new Thread(new Session(node, watchers, server.accept()), "session").start();
            }
        }
    }

    private Elastickv builder() {
        Elastickv builder = Elastickv.builder().name(name).address(host, port).dataDirectory(data);
        if (leaseReads) {
            builder.leaseReads();
        }
        if (storage != null) {
            builder.storage(storage);
        }
        if (members.isEmpty()) {
            builder.shards(8);
        } else {
            builder.replication(JGroupsRaft.members(members));
        }
        if (meetingPlace == null) {
            return builder.seeds(seeds).join(join);
        }
        // Network namespaces share the boot ID by which a node would recognize its machine.
        return builder.disposable()
                .machine(host)
                .meetingPlace(MeetingPlace.directory(meetingPlace))
                .waitForMeetingPlace(MeetingPlaceWait.ALWAYS);
    }

    /** Waits without a limit, because the other nodes may be down for a long time. */
    private static void awaitReady(ElastickvNode node) {
        while (true) {
            long startNanos = System.nanoTime();
            try {
                node.awaitReady(READY_TIMEOUT);
                return;
            } catch (UnavailableException e) {
                if (System.nanoTime() - startNanos < READY_TIMEOUT.toNanos()) {
                    throw e; // An early exception means that the node has failed.
                }
                System.err.println("still waiting: " + e.getMessage());
            }
        }
    }
}
