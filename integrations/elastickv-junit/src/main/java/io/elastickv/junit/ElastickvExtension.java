package io.elastickv.junit;

import io.elastickv.api.ElastickvNode;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.ParameterResolver;

/**
 * Runs a {@link TestCluster} for JUnit 5 or JUnit 6 tests. Test methods receive the cluster, or its node 0, through a
 * parameter of type {@link TestCluster} or {@link ElastickvNode}. For a single node, annotate the test class with
 * {@code @ExtendWith(ElastickvExtension.class)}. For other settings, register the extension in a field:
 *
 * <pre>
 * &#64;RegisterExtension
 * static final ElastickvExtension elastickv = new ElastickvExtension(TestCluster.builder().nodes(3));
 *
 * &#64;Test
 * void ordersSurviveTheLossOfANode(TestCluster cluster) {
 *     cluster.stop(2);
 *     ...
 * }
 * </pre>
 *
 * <p>The place where you register the extension determines whether tests share a cluster:
 *
 * <ul>
 *   <li>On a class or in a static field: all tests of the class share one cluster and its data. Before each test, the
 *       extension {@linkplain TestCluster#recover restarts and reconnects} the nodes.
 *   <li>On a method: the test gets a new cluster.
 *   <li>In an instance field: each test gets a new cluster, provided that JUnit creates a new instance of the class for
 *       each test.
 * </ul>
 */
public final class ElastickvExtension
        implements BeforeAllCallback, BeforeEachCallback, AfterEachCallback, AfterAllCallback, ParameterResolver {

    private final ExtensionContext.Namespace namespace = ExtensionContext.Namespace.create(this);
    private final TestCluster.Builder settings;

    /** Creates an extension that runs a single node. */
    public ElastickvExtension() {
        this(TestCluster.builder());
    }

    /**
     * Creates an extension that runs a cluster with the given settings.
     *
     * @param settings the builder that starts the cluster
     */
    public ElastickvExtension(TestCluster.Builder settings) {
        this.settings = Objects.requireNonNull(settings, "settings");
    }

    @Override
    public void beforeAll(ExtensionContext context) {
        prepare(context);
    }

    @Override
    public void beforeEach(ExtensionContext context) {
        prepare(context);
    }

    @Override
    public void afterEach(ExtensionContext context) {
        closeOwnCluster(context);
    }

    @Override
    public void afterAll(ExtensionContext context) {
        closeOwnCluster(context);
    }

    @Override
    public boolean supportsParameter(ParameterContext parameter, ExtensionContext context) {
        Class<?> type = parameter.getParameter().getType();
        return type == TestCluster.class || type == ElastickvNode.class;
    }

    @Override
    public Object resolveParameter(ParameterContext parameter, ExtensionContext context) {
        // JUnit may call a constructor before any other callback.
        TestCluster cluster = Objects.requireNonNullElseGet(find(context), () -> start(context));
        return parameter.getParameter().getType() == TestCluster.class ? cluster : cluster.node(0);
    }

    private void prepare(ExtensionContext context) {
        TestCluster cluster = find(context);
        if (cluster == null) {
            start(context);
        } else {
            cluster.recover();
        }
    }

    /** Returns the cluster of this context or of an enclosing context, or null if neither has a cluster. */
    private @Nullable TestCluster find(ExtensionContext context) {
        return context.getStore(namespace).get(TestCluster.class, TestCluster.class);
    }

    private TestCluster start(ExtensionContext context) {
        TestCluster cluster = settings.start();
        context.getStore(namespace).put(TestCluster.class, cluster);
        return cluster;
    }

    /** Closes the cluster if it was started in this context, and not in an enclosing context. */
    private void closeOwnCluster(ExtensionContext context) {
        TestCluster cluster = context.getStore(namespace).remove(TestCluster.class, TestCluster.class);
        if (cluster != null) {
            cluster.close();
        }
    }
}
