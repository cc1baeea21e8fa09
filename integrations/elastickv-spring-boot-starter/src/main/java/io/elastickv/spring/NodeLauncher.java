package io.elastickv.spring;

import io.elastickv.api.ElastickvNode;
import io.elastickv.embedded.Elastickv;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.DisposableBean;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.boot.cloud.CloudPlatform;
import org.springframework.core.SpringProperties;
import org.springframework.core.env.Environment;
import org.springframework.util.FileSystemUtils;

/**
 * Starts the node for an application context, and closes the node together with the context. The kind of node depends
 * on the situation:
 *
 * <ul>
 *   <li>Normally, the context gets the configured node.
 *   <li>If nothing is configured, the context gets a single development node.
 *   <li>A test or a training run gets a temporary node. In a training run ({@code spring.context.exit=onRefresh}),
 *       Spring only starts the context and then halts the JVM.
 * </ul>
 */
final class NodeLauncher implements SmartInitializingSingleton, DisposableBean {
    private static final Logger LOG = LoggerFactory.getLogger(NodeLauncher.class);
    private static final String DEVELOPMENT_NAME = "dev";
    private static final String HOW_TO_FORM_A_CLUSTER = "To form a cluster, set elastickv.disposable,"
            + " elastickv.meeting-place and elastickv.generate-shared-secret,"
            + " with elastickv.wait-for-meeting-place=always and elastickv.backup.retention=1d."
            + " On instances that keep their disks, set elastickv.name,"
            + " elastickv.data-directory, elastickv.host and elastickv.seeds instead.";

    private final ElastickvProperties properties;
    private final Environment environment;
    private final List<ElastickvCustomizer> customizers;
    private final MeetingPlaces meetingPlaces;
    private final boolean training = isTrainingRun();
    private volatile @Nullable Runnable preparer;
    private volatile @Nullable MapPolicyProperties mapPolicies;
    private @Nullable Runnable closer;
    private @Nullable Path temporaryDirectory;

    NodeLauncher(
            ElastickvProperties properties,
            Environment environment,
            List<ElastickvCustomizer> customizers,
            MeetingPlaces meetingPlaces) {
        this.properties = properties;
        this.environment = environment;
        this.customizers = customizers;
        this.meetingPlaces = meetingPlaces;
    }

    static boolean isTrainingRun() {
        return "onRefresh".equalsIgnoreCase(SpringProperties.getProperty("spring.context.exit"));
    }

    ElastickvNode launch() {
        if (training) {
            return DeferredNode.of(name(), this::startForTraining);
        }
        boolean test = TestDetection.isTest(environment);
        if (test && TestDetection.inheritsNode(environment)) {
            return startInsteadOfProduction();
        }
        if (!test) {
            warnOfUnresolvedNames();
        }
        Elastickv builder = properties.toBuilder();
        meetingPlaces
                .find(properties.meetingPlace(), properties.meetingPlaceUrl(), properties.clusterName())
                .ifPresent(builder::meetingPlace);
        customize(builder);
        if (!builder.isUnconfigured()) {
            return startConfigured(builder);
        }
        checkDevelopmentIsAllowed(test);
        builder.name(DEVELOPMENT_NAME).port(Objects.requireNonNullElse(properties.port(), 0));
        if (test) {
            return own(builder.dataDirectory(createTemporaryDirectory()));
        }
        Path directory = developmentDirectory();
        LOG.warn(
                "No Elastickv node is configured, so a single development node starts on 127.0.0.1, with its data in"
                        + " {}. Other instances do NOT share its data, caches, sessions or locks. {}",
                directory,
                HOW_TO_FORM_A_CLUSTER);
        return share(builder.dataDirectory(directory));
    }

    private ElastickvNode startConfigured(Elastickv builder) {
        Duration wait = Objects.requireNonNullElse(
                properties.awaitCluster(), properties.disposable() ? ClusterWait.DISPOSABLE_DEFAULT : Duration.ZERO);
        if (wait.isNegative()) {
            throw new IllegalArgumentException("await-cluster must not be negative; use 0s to start without waiting");
        }
        ElastickvNode node = share(builder);
        String application = environment.getProperty("spring.application.name", "");
        if (!application.isBlank()
                && properties.clusterName() == null
                && MeetingPlaces.isDatabase(properties.meetingPlace())) {
            SharedDatabaseWarning.watch(node.cluster(), application);
        }
        if (!wait.isZero()) {
            ClusterWait.await(node, wait, properties.acceptLossAutomatically());
        }
        return node;
    }

    /** Names the places in which the application configures the node, for an error message. */
    String sourcesOfSettings() {
        return (customizers.isEmpty() ? "" : "the ElastickvCustomizer beans and ") + "the properties elastickv.*";
    }

    /**
     * Reports unresolved placeholders in the names under which features store their data. Spring Boot binds such text
     * literally, whereas the environment reports it. A cluster may already have data under the literal name, so the
     * start does not fail. The builder checks the node's own settings.
     */
    private void warnOfUnresolvedNames() {
        for (String property : List.of("session.map-name", "shedlock.map-name", "lock-registry.name")) {
            try {
                environment.getProperty("elastickv." + property);
            } catch (IllegalArgumentException e) {
                LOG.warn(
                        "The property elastickv.{} contains an unresolved placeholder, which is taken literally."
                                + " Define the variable on all instances together, because instances with different"
                                + " names share neither sessions nor locks.",
                        property);
            }
        }
    }

    private String name() {
        return Objects.requireNonNullElse(properties.name(), DEVELOPMENT_NAME);
    }

    private Elastickv customize(Elastickv builder) {
        // The node's own shutdown hook would close the node while the web server still completes its requests.
        builder.closeOnShutdown(false);
        var policies = new MapPolicyProperties(environment);
        policies.applyTo(builder);
        mapPolicies = policies;
        customizers.forEach(customizer -> customizer.customize(builder));
        return builder;
    }

    /**
     * Checks that a standalone development node may start, which by default is forbidden on a cloud platform. There,
     * each instance of the application would start its own separate cluster. Several instances could then hold the same
     * lock at once.
     */
    private void checkDevelopmentIsAllowed(boolean test) {
        Boolean allowed = properties.development();
        if (allowed != null && !allowed) {
            throw new IllegalArgumentException(
                    "no node is configured, and elastickv.development is false. " + HOW_TO_FORM_A_CLUSTER);
        }
        CloudPlatform platform = CloudPlatform.getActive(environment);
        if (allowed == null && !test && platform != null && platform != CloudPlatform.NONE) {
            throw new IllegalArgumentException("no node is configured, and the application runs on " + platform
                    + ". A standalone development node is not started there by default, because each application"
                    + " instance would form its own cluster, and several instances could then hold the same lock at"
                    + " once. "
                    + HOW_TO_FORM_A_CLUSTER + " To start a development node anyway, set elastickv.development=true.");
        }
    }

    private ElastickvNode startInsteadOfProduction() {
        Path directory = createTemporaryDirectory();
        LOG.info(
                "This test inherits the application's data directory or meeting place, so it gets a single temporary"
                        + " node in {}. To use the configured node, set elastickv.data-directory or"
                        + " elastickv.meeting-place in the test's properties.",
                directory);
        Integer port = TestDetection.isInherited(environment, "elastickv.port") ? null : properties.port();
        Elastickv builder = customize(properties
                .tune(Elastickv.builder())
                .name(name())
                .port(Objects.requireNonNullElse(port, 0))
                .dataDirectory(directory));
        try {
            return own(builder);
        } catch (IllegalArgumentException e) {
            // The node has rejected its settings, so try again with the configured host and port. A test node normally
            // gets port 0 (any free port), which is invalid if the application's ElastickvCustomizer has set seed
            // addresses. The seeds include the node's own address, so the node needs a fixed port. If the settings were
            // rejected for another reason, this attempt fails too.
            return own(builder.address(
                    Objects.requireNonNullElse(properties.host(), "127.0.0.1"),
                    Objects.requireNonNullElse(properties.port(), Elastickv.DEFAULT_PORT)));
        }
    }

    /**
     * Starts a temporary node for a training run. The application's customizers are not applied, because they may point
     * the node at the production directory or cluster.
     */
    private ElastickvNode startForTraining() {
        LOG.warn("A bean uses Elastickv during its initialization, so this training run starts a temporary node."
                + " The configured directory and port are not used.");
        return own(Elastickv.builder().name(name()).port(0).shards(1).dataDirectory(createTemporaryDirectory()));
    }

    private synchronized ElastickvNode own(Elastickv builder) {
        ElastickvNode node = builder.start();
        preparer = () -> node.prepareToStop(Duration.ZERO);
        closer = node::close;
        return started(node);
    }

    private synchronized ElastickvNode share(Elastickv builder) {
        SharedNode shared = SharedNode.acquire(properties.identity(), builder);
        preparer = shared::prepareToStop;
        closer = shared::release;
        return started(shared.node());
    }

    private ElastickvNode started(ElastickvNode node) {
        Optional.ofNullable(mapPolicies).ifPresent(policies -> policies.started(node));
        return node;
    }

    private synchronized Path createTemporaryDirectory() {
        try {
            temporaryDirectory = Files.createTempDirectory("elastickv-");
            return temporaryDirectory;
        } catch (IOException e) {
            throw new UncheckedIOException("Cannot create a temporary directory. Check java.io.tmpdir.", e);
        }
    }

    /** Returns the development node's directory, inside a directory that Git ignores. */
    private static Path developmentDirectory() {
        Path parent = Path.of(".elastickv").toAbsolutePath();
        try {
            Files.writeString(Files.createDirectories(parent).resolve(".gitignore"), "*\n");
        } catch (IOException e) {
            throw new UncheckedIOException(
                    "Cannot write to " + parent + ". Set elastickv.name and elastickv.data-directory.", e);
        }
        return parent.resolve(DEVELOPMENT_NAME);
    }

    /** Begins to make the node's data safe, if the node ends with this context. */
    void prepareToStop() {
        Runnable task = preparer;
        if (task != null) {
            task.run();
        }
    }

    /** Cleans up after a training run, in which Spring halts the JVM without destroying any bean. */
    @Override
    public void afterSingletonsInstantiated() {
        if (training) {
            destroy();
        }
    }

    @Override
    public synchronized void destroy() {
        Optional.ofNullable(mapPolicies).ifPresent(MapPolicyProperties::close);
        if (closer != null) {
            closer.run();
            closer = null;
        }
        if (temporaryDirectory != null
                && Files.exists(temporaryDirectory)
                && !FileSystemUtils.deleteRecursively(temporaryDirectory.toFile())) {
            LOG.warn("Cannot delete the temporary directory {}. Delete it by hand.", temporaryDirectory);
        }
        temporaryDirectory = null;
    }
}
