package io.elastickv.cli.internal;

import io.elastickv.api.Backups;
import io.elastickv.api.ClusterAdmin;
import io.elastickv.api.ClusterView;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.KeyValueStore;
import io.elastickv.api.UnavailableException;
import io.elastickv.embedded.Elastickv;
import io.elastickv.jgroupsraft.JGroupsRaft;
import java.io.PrintStream;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.HexFormat;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Holds the node through which the command-line client reaches the cluster, and the client's output streams. The node
 * joins the cluster on first use. Not thread-safe.
 */
final class ClientSession implements AutoCloseable {

    /** The settings for connecting to the cluster. */
    record Settings(List<String> seeds, Duration timeout, String host, SecurityOptions security, Engine engine) {

        /** Creates the settings for a cluster that uses the built-in engine. */
        Settings(List<String> seeds, Duration timeout, String host, SecurityOptions security) {
            this(seeds, timeout, host, security, Engine.BUILT_IN);
        }
    }

    private final Supplier<Settings> settings;
    private final Output output;
    private @Nullable ElastickvNode node;

    /**
     * Creates a session. {@code settings} is called only when the settings are needed, which is after the command line
     * has been parsed.
     */
    ClientSession(Supplier<Settings> settings, PrintStream out, PrintStream err) {
        this.settings = settings;
        this.output = new Output(out, err);
    }

    Output output() {
        return output;
    }

    /** Returns a new printer for the progress of one command. */
    ProgressLines progress() {
        return new ProgressLines(output::notice, System::nanoTime);
    }

    Duration timeout() {
        return settings.get().timeout();
    }

    KeyValueStore store() {
        return node().store();
    }

    Backups backups() {
        return node().backups();
    }

    /**
     * Waits until the cluster's layout is known and returns the cluster view.
     *
     * @throws UnavailableException if no member replied in time
     */
    ClusterView cluster() {
        return readyNode().cluster();
    }

    /** Waits like {@link #cluster} and returns the administration interface. */
    ClusterAdmin admin() {
        return readyNode().admin();
    }

    private ElastickvNode readyNode() {
        ElastickvNode joined = node();
        try {
            joined.awaitReady(timeout());
        } catch (UnavailableException e) {
            if (joined.cluster().shards().isEmpty()) {
                throw e;
            }
            output.warning(CommandLines.firstLine(e));
        }
        return joined;
    }

    /** Returns the node, which may not have reached the cluster yet. */
    ElastickvNode node() {
        ElastickvNode joined = node;
        if (joined == null) {
            Settings chosen = settings.get();
            byte[] random = new byte[4];
            new SecureRandom().nextBytes(random);
            Elastickv builder = Elastickv.builder();
            if (chosen.engine() == Engine.JGROUPS_RAFT) {
                // A storageless node learns the real members from the cluster.
                builder.replication(JGroupsRaft.members("unknown"));
            }
            joined = chosen.security()
                    .applyTo(builder)
                    .name("client-" + HexFormat.of().formatHex(random))
                    .address(chosen.host(), 0)
                    .seeds(chosen.seeds())
                    .storageless()
                    .requestTimeout(chosen.timeout())
                    .start();
            node = joined;
        }
        return joined;
    }

    @Override
    public void close() {
        ElastickvNode joined = node;
        if (joined != null) {
            joined.close();
        }
    }
}
