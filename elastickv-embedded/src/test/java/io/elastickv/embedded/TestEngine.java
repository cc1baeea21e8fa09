package io.elastickv.embedded;

import java.nio.file.Path;
import java.util.List;
import java.util.ServiceLoader;

/**
 * Selects the replication engine of a test cluster, so that the same tests run against every engine.
 *
 * <p>The module of another engine registers an implementation for {@link ServiceLoader} in its test resources. In that
 * module, every {@link LocalCluster} and every cluster of processes then uses that engine by default.
 */
public interface TestEngine {

    /** The default engine of Elastickv. */
    TestEngine BUILT_IN = new TestEngine() {
        @Override
        public void configureMember(Elastickv builder, List<String> members) {}

        @Override
        public void configureClient(
                Elastickv builder, List<String> members, List<String> seeds, String host, Path directory) {
            builder.address(host, 0).seeds(seeds).storageless();
        }
    };

    /** Returns the engine that is registered on the class path, or {@link #BUILT_IN} if none is registered. */
    static TestEngine underTest() {
        return ServiceLoader.load(TestEngine.class).findFirst().orElse(BUILT_IN);
    }

    /** Returns whether the engine under test is the default engine, which alone can split and merge shards. */
    static boolean isBuiltIn() {
        return underTest() == BUILT_IN;
    }

    /**
     * Selects this engine for a member of a cluster.
     *
     * @param members the names of the founding members
     */
    void configureMember(Elastickv builder, List<String> members);

    /**
     * Selects this engine for a node that sends requests but does not vote.
     *
     * @param members the names of the founding members
     * @param seeds the addresses of the founding members
     * @param host the address at which the members reach the node
     * @param directory an unused directory, for an engine whose nodes always store data
     */
    void configureClient(Elastickv builder, List<String> members, List<String> seeds, String host, Path directory);
}
