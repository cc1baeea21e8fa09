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
import java.util.Objects;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Holds the node through which the command-line client reaches the cluster, and the client's output streams. The node
 * joins the cluster on first use. Not thread-safe.
 */
public final class ToolSession implements AutoCloseable {

    static final String DEFAULT_HOST = "127.0.0.1";
    static final String DEFAULT_SEEDS = "127.0.0.1:7801,127.0.0.1:7802,127.0.0.1:7803";

    /**
     * The settings for connecting to the cluster.
     *
     * @param seeds the members' addresses, or an empty list for the default
     * @param host the tool's address, or null for the default
     */
    public record Settings(
            List<String> seeds,
            Duration timeout,
            @Nullable String host,
            SecurityOptions security,
            EngineOptions.Choice engine) {}

    private final Supplier<Settings> settings;
    private final UnaryOperator<Settings> beforeJoining;
    private final Output output;
    private @Nullable ElastickvNode node;
    private @Nullable MemberStack stack;
    private @Nullable Settings joinedWith;

    /** Whether the seeds are from the meeting place. */
    private boolean foundSeeds;

    /**
     * Creates a session. {@code settings} is called only when the settings are needed, which is after the command line
     * has been parsed.
     */
    public ToolSession(Supplier<Settings> settings, PrintStream out, PrintStream err) {
        this(settings, UnaryOperator.identity(), out, err);
    }

    /** Creates a session that lets {@code beforeJoining} complete the settings when a command needs the cluster. */
    ToolSession(Supplier<Settings> settings, UnaryOperator<Settings> beforeJoining, PrintStream out, PrintStream err) {
        this.settings = settings;
        this.beforeJoining = beforeJoining;
        this.output = new Output(out, err);
    }

    public Output output() {
        return output;
    }

    /** Returns a new printer for the progress of one command. */
    public ProgressLines progress() {
        return new ProgressLines(output::notice, System::nanoTime);
    }

    public Duration timeout() {
        return settings.get().timeout();
    }

    /** Returns the value of {@code --cluster-name}, or null if the option is absent. */
    @Nullable
    String clusterName() {
        return settings.get().engine().clusterName();
    }

    public KeyValueStore store() {
        return node().store();
    }

    public Backups backups() {
        return node().backups();
    }

    /**
     * Waits until the cluster's layout is known and returns the cluster view.
     *
     * @throws UnavailableException if no member replied in time
     */
    public ClusterView cluster() {
        return readyNode().cluster();
    }

    /** Waits like {@link #cluster} and returns the administration interface. */
    public ClusterAdmin admin() {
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
    public ElastickvNode node() {
        ElastickvNode joined = node;
        if (joined == null) {
            Settings given = settings.get();
            Settings chosen = beforeJoining.apply(given);
            foundSeeds = !chosen.seeds().equals(given.seeds());
            joinedWith = chosen;
            joined = join(chosen);
            node = joined;
        }
        return joined;
    }

    private ElastickvNode join(Settings chosen) {
        byte[] random = new byte[4];
        new SecureRandom().nextBytes(random);
        String name = "client-" + HexFormat.of().formatHex(random);
        Elastickv builder = chosen.security()
                .applyTo(Elastickv.builder())
                .name(name)
                .address(Objects.requireNonNullElse(chosen.host(), DEFAULT_HOST), 0)
                .seeds(chosen.seeds().isEmpty() ? List.of(DEFAULT_SEEDS) : chosen.seeds())
                .storageless()
                .requestTimeout(chosen.timeout());
        EngineOptions.Choice choice = chosen.engine();
        if (choice.engine() == Engine.BUILT_IN) {
            return builder.start();
        }
        // A storageless node learns the real members from the cluster.
        JGroupsRaft engine = JGroupsRaft.members("unknown")
                .clusterName(Objects.requireNonNullElse(choice.clusterName(), EngineOptions.DEFAULT_CLUSTER_NAME));
        if (choice.stack() == null) {
            return builder.replication(engine).start();
        }
        if (chosen.security().isSet()) {
            throw new IllegalArgumentException("--stack determines the encryption: remove --secret and --tls, and"
                    + " unset ELASTICKV_SHARED_SECRET");
        }
        MemberStack own = new MemberStack(choice.stack(), chosen.host(), chosen.seeds());
        try {
            ElastickvNode started = builder.replication(own.applyTo(engine, choice.channel(), name))
                    .start();
            stack = own;
            return started;
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException(own.inMessage(CommandLines.firstLine(e)), e);
        } finally {
            if (stack == null) {
                own.close();
            }
        }
    }

    /** Adds the options that the user should check to a message, if the tool has never reached the cluster. */
    public String withAdvice(String message) {
        ElastickvNode joined = node;
        Settings used = joinedWith;
        return joined != null && used != null && joined.cluster().shards().isEmpty()
                ? ConnectionAdvice.addTo(message, used, foundSeeds)
                : message;
    }

    @Override
    public void close() {
        if (node != null) {
            node.close();
        }
        if (stack != null) {
            stack.close();
        }
    }
}
