package io.elastickv.samples;

import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The settings that differ between the nodes of the demo.
 *
 * @param name the node's name
 * @param host the host at which other nodes reach this node
 * @param port the node's cluster port
 * @param seeds the addresses of all initial members, including this node; empty for a single-node cluster
 * @param join the addresses of members of an existing cluster to join, used instead of {@code seeds}
 * @param redisHost the host at which Redis clients reach the node
 * @param redisPort the port for Redis clients, or 0 to choose a free port
 * @param data the data directory, or null to use a temporary directory
 */
record NodeSettings(
        String name,
        String host,
        int port,
        List<String> seeds,
        List<String> join,
        String redisHost,
        int redisPort,
        @Nullable Path data) {}
