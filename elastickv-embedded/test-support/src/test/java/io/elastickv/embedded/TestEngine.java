package io.elastickv.embedded;

import java.util.List;
import java.util.ServiceLoader;

/**
 * Selects the replication engine of a test cluster, so that the same tests run against every engine.
 *
 * <p>To test another engine, that engine's module registers an implementation of this interface for
 * {@link ServiceLoader} in its test resources. In that module, every {@link LocalCluster} and every cluster of
 * processes then uses the registered engine by default.
 */
public interface TestEngine {

    /** The default engine of Elastickv. */
    TestEngine BUILT_IN = (builder, members) -> {};

    /** Returns the engine that is registered on the class path, or {@link #BUILT_IN} if none is registered. */
    static TestEngine underTest() {
        return ServiceLoader.load(TestEngine.class).findFirst().orElse(BUILT_IN);
    }

    /**
     * Returns whether the engine under test is the default engine. Only the default engine can split and merge shards.
     */
    static boolean isBuiltIn() {
        return underTest() == BUILT_IN;
    }

    /**
     * Selects this engine in the builder of a node.
     *
     * @param members the names of the founding members
     */
    void select(Elastickv builder, List<String> members);
}
