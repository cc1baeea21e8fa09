package io.elastickv.spring;

import io.elastickv.api.ClusterView;
import io.elastickv.api.NodeInfo;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Warns if applications with different names have formed one cluster, because both use the default cluster name. */
final class SharedDatabaseWarning {

    private static final Logger LOG = LoggerFactory.getLogger(SharedDatabaseWarning.class);
    private static final String ATTRIBUTE = "elastickv.application";
    private static final int MAX_NAME_LENGTH = 200;

    private SharedDatabaseWarning() {}

    /** Announces the application's name, and compares it with those of the other nodes after each cluster event. */
    static void watch(ClusterView cluster, String application) {
        String own = application.substring(0, Math.min(application.length(), MAX_NAME_LENGTH));
        Set<String> known = ConcurrentHashMap.newKeySet();
        known.add(own);
        cluster.setAttribute(ATTRIBUTE, own);
        Runnable check = () -> {
            for (NodeInfo node : cluster.nodes()) {
                String other = node.attributes().get(ATTRIBUTE);
                if (other != null && known.add(other)) {
                    LOG.warn(
                            "The applications {} and {} share one Elastickv cluster, with its data,"
                                    + " caches, sessions and locks, because they use the same database. Give each"
                                    + " application its own elastickv.cluster-name. To share the cluster without"
                                    + " this warning, set elastickv.cluster-name=default.",
                            own,
                            other);
                }
            }
        };
        cluster.subscribe(event -> check.run());
        check.run();
    }
}
