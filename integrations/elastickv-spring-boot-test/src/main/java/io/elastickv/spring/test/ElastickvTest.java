package io.elastickv.spring.test;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Inherited;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Replaces the application's node with node 0 of a temporary {@link io.elastickv.junit.TestCluster}. Use this
 * annotation together with {@code @SpringBootTest} or another annotation that loads an application context:
 *
 * <pre>
 * &#64;SpringBootTest
 * &#64;ElastickvTest(nodes = 3)
 * class CheckoutTest {
 *     &#64;Autowired
 *     TestCluster cluster;
 *
 *     &#64;Test
 *     void checkoutSurvivesTheLossOfANode() {
 *         cluster.stop(2);
 *         ...
 *     }
 * }
 * </pre>
 *
 * <p>The test cluster does not use the application's data directory, addresses, seeds, discovery or TLS settings. That
 * holds even if the application declares its own {@code ElastickvNode} bean. The application's
 * {@code ElastickvCustomizer} beans and tuning properties do apply, to all nodes of the test cluster.
 *
 * <p>Each application context has its own cluster, so any number of cached contexts can coexist. Tests that share a
 * context share the stored data. The cluster is ready before the application's beans receive the node, and is deleted
 * when the context closes.
 *
 * <p>A test can cut off any node, and can stop any node except the application's node. After each test, all nodes are
 * restarted and reconnected as necessary.
 */
@Target(ElementType.TYPE)
@Retention(RetentionPolicy.RUNTIME)
@Documented
@Inherited
public @interface ElastickvTest {

    /**
     * Returns the number of nodes, which are named {@code n0}, {@code n1} and so on. A cluster needs three nodes to
     * tolerate the failure of one node.
     *
     * @return the number of nodes, including the application's node
     */
    int nodes() default 1;

    /**
     * Returns the names of the nodes, as an alternative to giving their number in {@link #nodes}. The application's
     * node gets the first name. If the application uses the jgroups-raft engine, list the names of the cluster's
     * initial members here.
     *
     * @return the names of the nodes, or an empty array for the default names
     */
    String[] names() default {};
}
