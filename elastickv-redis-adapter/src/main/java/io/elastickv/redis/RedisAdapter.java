package io.elastickv.redis;

import io.elastickv.api.Bytes;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.Limits;
import io.elastickv.api.UnsafeBytes;
import io.elastickv.embedded.internal.collection.HeapLimits;
import io.elastickv.embedded.internal.common.Environment;
import io.elastickv.embedded.internal.heap.HeapBudget;
import io.elastickv.embedded.internal.shared.ConfiguredPaths;
import io.elastickv.embedded.internal.shared.EvictionPolicy;
import io.elastickv.embedded.internal.shared.KeyEviction;
import io.elastickv.embedded.internal.shared.KeyspaceEvents;
import io.elastickv.embedded.internal.shared.MessageBus;
import io.elastickv.embedded.internal.shared.Placeholders;
import io.elastickv.redis.internal.acl.AclRules;
import io.elastickv.redis.internal.acl.User;
import io.elastickv.redis.internal.acl.Users;
import io.elastickv.redis.internal.command.ServerConfig;
import io.elastickv.redis.internal.command.ServerMode;
import io.elastickv.redis.internal.command.TlsSettings;
import io.elastickv.redis.internal.memory.ReplyMemory;
import io.elastickv.redis.internal.resp.RequestParser;
import io.elastickv.redis.internal.script.ScriptLimits;
import io.elastickv.redis.internal.server.RedisServer;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Supplier;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;

/**
 * Serves a node's store to Redis clients over RESP2 and RESP3. The {@link Mode} decides whether clients see one Redis
 * server or a Redis Cluster. Every adapter accepts every command, no matter which node leads the key's shard.
 *
 * <pre>{@code
 * try (RedisAdapter redis = RedisAdapter.builder(node).bind("127.0.0.1", 6379).password(password).start()) {
 *     // Redis clients can connect until the adapter is closed.
 * }
 * }</pre>
 *
 * <p>Each adapter must know the addresses of the cluster's other adapters. An adapter therefore publishes its address
 * as an attribute of its node, which the other nodes can read. The attribute is {@code redis.address} without TLS, and
 * {@code redis.tls-address} with TLS. In {@link Mode#STANDALONE}, the attribute is {@code redis.standalone-address}.
 *
 * <p>Closing an adapter closes the client connections, but leaves the Elastickv node running. Close the adapter before
 * the node. This class is thread-safe.
 */
public final class RedisAdapter implements AutoCloseable {

    /** How an adapter presents the cluster to Redis clients. Every mode accepts commands on any keys. */
    public enum Mode {
        /**
         * Each adapter looks like a single Redis server that has all keys. This mode is recommended, because no client
         * then restricts commands to the keys of one slot. Cluster clients cannot connect.
         */
        STANDALONE,

        /**
         * The adapters look like the nodes of a Redis Cluster. {@code KEYS}, {@code SCAN} and {@code DBSIZE} cover only
         * the slots that the node leads, so a cluster client, which asks all nodes, sees each key once.
         */
        CLUSTER,

        /**
         * The adapters look like the nodes of a Redis Cluster, but {@code KEYS}, {@code SCAN} and {@code DBSIZE} cover
         * all keys on every node. A cluster client that asks all nodes therefore sees each key several times.
         */
        HYBRID
    }

    private final RedisServer server;

    private RedisAdapter(RedisServer server) {
        this.server = server;
    }

    /**
     * Returns a builder with the default settings.
     *
     * <p>To use all features, pass the node that Elastickv created. With your own wrapper of a node, all commands go
     * through the wrapper, and the adapter serves only strings in database 0. {@code FLUSHDB} and {@code FLUSHALL} then
     * delete the keys of database 0 by scanning, so that other databases and work queues survive. If the wrapper's
     * store lacks {@code transact}, the keys of a {@code MULTI} block or of a command such as {@code RENAME} must be in
     * one slot.
     *
     * @param node the node whose store the adapter serves
     * @return a new builder
     */
    public static Builder builder(ElastickvNode node) {
        return new Builder(node);
    }

    /**
     * Returns the address on which the adapter listens.
     *
     * @return the bound address, which has the actual port even if port 0 was requested
     */
    public InetSocketAddress address() {
        return server.address();
    }

    /** Closes all connections and releases the port and the threads. Calling this method again has no effect. */
    @Override
    public void close() {
        server.close();
    }

    /** Configures and starts a {@link RedisAdapter}. A builder is not thread-safe. */
    public static final class Builder {

        private static final int MAX_STRING_BYTES = Limits.MAX_VALUE_BYTES + 64 * 1024;
        private static final long MIB = 1 << 20;

        /** A running command needs up to 256 bytes for each argument that is not a key. */
        private static final int MAX_ARGUMENTS =
                (int) Math.min(RequestParser.MAX_ARGUMENTS, HeapLimits.FREE_BYTES / 256);

        /** Every heap allows one string of the maximum length. */
        private static final long MAX_REQUEST_BYTES = Math.min(64 * MIB, Math.max(17 * MIB, HeapLimits.FREE_BYTES / 4));

        private static final int MAX_CLIENTS = 10_000;
        private static final int CONNECTION_BYTES = 8 * 1024;
        private static final int TLS_CONNECTION_BYTES = 32 * 1024;
        private static final Duration READ_PATIENCE = Duration.ofMinutes(5);

        private final ElastickvNode node;
        private String host = "127.0.0.1";
        private int port = 6379;
        private ServerMode mode = ServerMode.HYBRID;
        private @Nullable String advertisedHost;
        private int advertisedPort;
        private @Nullable Bytes password;
        private final Map<String, User> users = new HashMap<>();
        private @Nullable Path aclFile;
        private @Nullable Supplier<SSLContext> tls;
        private boolean requireClientCertificates;
        private Duration tlsHandshakeTimeout = Duration.ofSeconds(10);
        private Duration timeout = Duration.ofSeconds(5);
        private @Nullable Duration scriptTimeLimit;
        private long scriptMemoryLimit = ScriptLimits.defaultMemoryBytes();
        private @Nullable Integer maxClients;
        private int threads = Math.max(1, Math.min(4, Runtime.getRuntime().availableProcessors() / 2));
        private int maxPipeline = 512;
        private boolean orderAcrossKeys = true;
        private @Nullable KeyspaceEvents keyspaceEvents;
        private @Nullable EvictionPolicy evictionPolicy;
        private long maxUnreadBytes =
                Math.min(ReplyMemory.HEAP.maxBytes(), Math.max(32 * MIB, HeapBudget.HEAP_BYTES / 16));
        private InstantSource clock = InstantSource.system();

        private Builder(ElastickvNode node) {
            this.node = Objects.requireNonNull(node, "node");
        }

        /**
         * Sets the address to listen on. The default is 127.0.0.1:6379.
         *
         * @param bindHost the host name or IP address of a local interface
         * @param bindPort the port, or 0 for any free port
         * @return this builder
         * @throws IllegalArgumentException if {@code bindPort} is not from 0 to 65535, or {@code bindHost} is blank
         */
        public Builder bind(String bindHost, int bindPort) {
            if (Objects.requireNonNull(bindHost, "host").isBlank()) {
                throw new IllegalArgumentException("host = \"" + bindHost + "\": must not be empty");
            }
            if (bindPort < 0 || bindPort > 65535) {
                throw new IllegalArgumentException("port = " + bindPort + ": must be from 0 to 65535");
            }
            host = Placeholders.requireResolved("host", bindHost);
            port = bindPort;
            return this;
        }

        /**
         * Sets how the adapter presents the cluster to clients. The default is {@link Mode#HYBRID}, and
         * {@link Mode#STANDALONE} is recommended. Use the same mode on all nodes. To serve both plain clients and
         * cluster clients, start one adapter in {@code STANDALONE} mode and one in {@link Mode#CLUSTER} mode on each
         * node.
         *
         * @param value the mode
         * @return this builder
         */
        public Builder mode(Mode value) {
            mode = ServerMode.valueOf(Objects.requireNonNull(value, "mode").name());
            return this;
        }

        /**
         * Sets the host that the adapter reports to cluster clients. The default is the bind host. If the adapter
         * listens on all interfaces, the default is the host of the node's cluster address.
         *
         * @param value the host name or IP address at which clients reach this adapter
         * @return this builder
         * @throws IllegalArgumentException if {@code value} is blank
         */
        public Builder advertisedHost(String value) {
            if (Objects.requireNonNull(value, "advertisedHost").isBlank()) {
                throw new IllegalArgumentException("advertisedHost = \"" + value + "\": must not be empty");
            }
            advertisedHost = Placeholders.requireResolved("advertisedHost", value);
            return this;
        }

        /**
         * Sets the port that the adapter reports to cluster clients, such as the published port of a container. The
         * default is the bound port.
         *
         * @param value the port at which clients reach this adapter
         * @return this builder
         * @throws IllegalArgumentException if {@code value} is not from 1 to 65535
         */
        public Builder advertisedPort(int value) {
            if (value < 1 || value > 65535) {
                throw new IllegalArgumentException("advertisedPort = " + value + ": must be from 1 to 65535");
            }
            advertisedPort = value;
            return this;
        }

        /**
         * Sets the password of the user {@code default}, which has all permissions. By default, no password is
         * required.
         *
         * @param value the password that clients must send
         * @return this builder
         * @throws IllegalArgumentException if {@code value} is empty or contains an unresolved placeholder such as
         *     <code>${PASSWORD}</code>
         */
        public Builder password(String value) {
            if (Objects.requireNonNull(value, "password").isEmpty()) {
                throw new IllegalArgumentException("password = \"\": must not be empty");
            }
            password = Bytes.utf8(Placeholders.requireResolved("password", value));
            return this;
        }

        /**
         * Defines a user. The rules have the syntax of the Redis command {@code ACL SETUSER} without selectors, for
         * example {@code "on >secret ~app:* +@all -@dangerous"}.
         *
         * <p>Defining any user disables the built-in user {@code default}. To keep {@code default} enabled, define it
         * with this method too, or set a {@link #password}.
         *
         * @param name the user's name
         * @param rules the user's rules, separated by spaces
         * @return this builder
         * @throws IllegalArgumentException if the name is invalid or already defined, a rule is invalid, or a password
         *     contains an unresolved placeholder such as <code>${PASSWORD}</code>. If a rule is rejected, the message
         *     gives the rule's position but never the rule's text.
         */
        public Builder user(String name, String rules) {
            User user = AclRules.parse(Objects.requireNonNull(name, "name"), Objects.requireNonNull(rules, "rules"));
            if (users.putIfAbsent(name, user) != null) {
                throw new IllegalArgumentException("user = " + name + ": defined twice");
            }
            return this;
        }

        /**
         * Sets a file with additional users. Each line has the form {@code user <name> <rules>}, with rules as in
         * {@link #user}. The file is read by {@link #start()} and by the command {@code ACL LOAD}. By default, there is
         * no file.
         *
         * @param value the path of the file
         * @return this builder
         */
        public Builder aclFile(Path value) {
            aclFile = ConfiguredPaths.resolve("aclFile", Objects.requireNonNull(value, "aclFile"));
            return this;
        }

        /**
         * Enables TLS. The port then accepts only TLS 1.2 and 1.3. By default, the port uses plain text.
         *
         * <p>{@link #start()} calls the supplier once, and fails if the supplier throws. After that, the adapter calls
         * the supplier for each new connection, so certificates can change without a restart. The supplier runs on the
         * connection threads, so it must be thread-safe and fast.
         *
         * <p>You can pass the node's {@code Tls} object as the supplier. That object may require a DNS name in
         * certificates ({@code Tls.requireName}). If {@link #requireClientCertificates} is also set, the adapter then
         * accepts only clients whose certificate contains the required name.
         *
         * @param contexts supplies the context with the adapter's key and the trusted certificates
         * @return this builder
         */
        public Builder tls(Supplier<SSLContext> contexts) {
            tls = Objects.requireNonNull(contexts, "tls");
            return this;
        }

        /**
         * Sets whether clients must present a certificate that the {@link #tls} context trusts. The default is false. A
         * trusted certificate only allows the client to connect. It does not log the client in as any Redis user.
         *
         * @param value true to require client certificates
         * @return this builder
         */
        public Builder requireClientCertificates(boolean value) {
            requireClientCertificates = value;
            return this;
        }

        /**
         * Sets the time allowed from accepting a connection to completing its TLS handshake. The default is 10 seconds.
         *
         * @param value the timeout
         * @return this builder
         * @throws IllegalArgumentException if {@code value} is less than 1 ms
         */
        public Builder tlsHandshakeTimeout(Duration value) {
            tlsHandshakeTimeout = atLeastAMillisecond("tlsHandshakeTimeout", value);
            return this;
        }

        /**
         * Sets the maximum duration of a command. The default is 5 seconds.
         *
         * @param value the timeout
         * @return this builder
         * @throws IllegalArgumentException if {@code value} is less than 1 ms
         */
        public Builder timeout(Duration value) {
            timeout = atLeastAMillisecond("timeout", value);
            return this;
        }

        /**
         * Sets how long one run of a Lua script may take, including the commands that the script calls. A script that
         * takes longer fails, and its writes are discarded. A script runs on the leader of its first key, so use the
         * same limit on all nodes.
         *
         * @param value the limit, at least 1 ms and less than the {@link #timeout}; the default is two fifths of the
         *     timeout
         * @return this builder
         * @throws IllegalArgumentException if the limit is less than 1 ms
         */
        public Builder scriptTimeLimit(Duration value) {
            scriptTimeLimit = atLeastAMillisecond("scriptTimeLimit", value);
            return this;
        }

        /**
         * Sets how much memory one run of a Lua script may hold, not counting garbage. A script that needs more fails,
         * and its writes are discarded. A script runs on the leader of its first key, so use the same limit on all
         * nodes.
         *
         * @param bytes the limit in bytes; the default is an eighth of the maximum heap size, but at most 64 MiB
         * @return this builder
         * @throws IllegalArgumentException if the limit is not positive
         */
        public Builder scriptMemoryLimit(long bytes) {
            scriptMemoryLimit = positive("scriptMemoryLimit", bytes);
            return this;
        }

        /**
         * Sets the maximum number of connected clients. Additional clients receive an error. The default is 10,000, or
         * as many connections as fit into a quarter of the maximum heap size if that number is lower.
         *
         * @param value the maximum number of clients
         * @return this builder
         * @throws IllegalArgumentException if {@code value} is not positive
         */
        public Builder maxClients(int value) {
            maxClients = positive("maxClients", value);
            return this;
        }

        /**
         * Sets the number of threads that serve connections. The default is half the number of processors, but at least
         * 1 and at most 4.
         *
         * @param value the number of threads
         * @return this builder
         * @throws IllegalArgumentException if {@code value} is not positive
         */
        public Builder threads(int value) {
            threads = positive("threads", value);
            return this;
        }

        /**
         * Sets the maximum number of commands in flight for each client. At the limit, the adapter stops reading from
         * the client until some commands complete. The default is 512.
         *
         * @param value the maximum number of commands
         * @return this builder
         * @throws IllegalArgumentException if {@code value} is not positive
         */
        public Builder maxPipeline(int value) {
            maxPipeline = positive("maxPipeline", value);
            return this;
        }

        /**
         * Sets whether the pipelined commands of a connection take effect in the order in which they were sent, even if
         * they use different keys. The default is true, which is the behavior of Redis.
         *
         * <p>With false, only commands on the same key keep their order, and commands on different keys run
         * concurrently. Another client may then see a later write before an earlier write. Use false for bulk loads.
         *
         * @param value whether to keep the order of commands on different keys
         * @return this builder
         */
        public Builder orderAcrossKeys(boolean value) {
            orderAcrossKeys = value;
            return this;
        }

        /**
         * Sets how many bytes of commands and replies the adapter buffers for each client. At the limit, the adapter
         * stops reading the client's commands until the client reads replies. The default is one sixteenth of the
         * maximum heap size, but at least 32 MiB and at most a third of the heap.
         *
         * <p>Many clients send a whole pipeline of commands before they read any reply. If the replies exceed the
         * buffer limit, such a client gets stuck: the adapter has stopped reading, and the client is still trying to
         * send. The adapter disconnects a stuck client after five minutes.
         *
         * <p>The unread replies of all clients together may occupy a third of the maximum heap size, or this buffer
         * limit if it is larger. Beyond that total, the adapter disconnects the slowest clients.
         *
         * <p>The total includes replies that are being built, and counts a shared value of 16 KiB or more only once.
         * Above half of the total, the commands of a client with unread replies wait while the client reads, but
         * continue if the client reads nothing for a second. A command whose reply would not fit first waits up to half
         * a second for other clients to read. If only one client has unread replies, they may exceed the total until
         * another large command runs.
         *
         * @param value the limit in bytes
         * @return this builder
         * @throws IllegalArgumentException if {@code value} is not positive
         */
        public Builder maxUnreadBytes(long value) {
            maxUnreadBytes = positive("maxUnreadBytes", value);
            return this;
        }

        /**
         * Sets the wall clock that the adapter uses. The default is the system clock.
         *
         * @param value the clock
         * @return this builder
         */
        public Builder clock(InstantSource value) {
            clock = Objects.requireNonNull(value, "clock");
            return this;
        }

        /**
         * Selects the keyspace notifications, like Redis's setting {@code notify-keyspace-events}. The setting applies
         * to the whole cluster, and starting this adapter replaces the cluster's previous value. By default, the
         * adapter leaves the value unchanged. A new cluster publishes no notifications.
         *
         * <p>{@code store().clear()} deletes the stored setting, but running nodes keep the setting in memory. A node
         * stores the setting again when the node notifies its subscribers of the resulting gap, or when another node
         * connects or disconnects. If all nodes stop before then, the setting is lost.
         *
         * @param value the letters that select the events, such as {@code Egx}, or an empty string for no events
         * @return this builder
         * @throws IllegalArgumentException if the value contains a letter that Redis does not define
         */
        public Builder notifyKeyspaceEvents(String value) {
            keyspaceEvents = parse("notifyKeyspaceEvents", value, KeyspaceEvents::parse);
            return this;
        }

        /**
         * Selects the keys that the nodes delete when memory runs low, like Redis's setting {@code maxmemory-policy}.
         * Only keys of Redis clients are evicted, never the data of the Java API. The setting applies to the whole
         * cluster, and starting this adapter replaces the cluster's previous value. By default, the adapter leaves the
         * value unchanged. A new cluster evicts nothing.
         *
         * @param value {@code noeviction}, {@code allkeys-lru}, {@code volatile-lru}, {@code volatile-ttl},
         *     {@code allkeys-random} or {@code volatile-random}
         * @return this builder
         * @throws IllegalArgumentException if the policy is unknown or not supported
         */
        public Builder maxmemoryPolicy(String value) {
            evictionPolicy = parse("maxmemoryPolicy", value, EvictionPolicy::parse);
            return this;
        }

        /**
         * Binds the port and starts serving clients.
         *
         * @return the running adapter, which the caller must close
         * @throws java.io.UncheckedIOException if the ACL file cannot be read, or if the address cannot be bound (for
         *     example because the port is in use)
         * @throws IllegalArgumentException if settings contradict each other, the ACL file is invalid, or no user is
         *     enabled
         */
        public RedisAdapter start() {
            ServerConfig config = toConfig();
            // The policy should be known before the first client writes, because only marked keys are evicted.
            if (evictionPolicy != null) {
                KeyEviction.of(node).configure(evictionPolicy);
            } else {
                Environment.SYSTEM.await(KeyEviction.of(node).recall(), TimeUnit.SECONDS.toNanos(1));
            }
            RedisAdapter adapter = new RedisAdapter(new RedisServer(node, config));
            KeyspaceEvents events = keyspaceEvents;
            if (events != null) {
                MessageBus.find(node).ifPresent(bus -> bus.configureKeyspaceEvents(events));
            }
            return adapter;
        }

        /** Checks that the settings do not contradict each other, and returns the configuration of the server. */
        private ServerConfig toConfig() {
            if (requireClientCertificates && tls == null) {
                throw new IllegalArgumentException("requireClientCertificates = true: needs tls");
            }
            if (password != null && users.containsKey(Users.DEFAULT)) {
                throw new IllegalArgumentException(
                        "password and user = default: both settings define the user 'default'; remove one"
                                + " of them. To keep both a password and rules, put the password into the user's"
                                + " rules");
            }
            return new ServerConfig(
                    host,
                    port,
                    mode,
                    advertisedHost,
                    advertisedPort,
                    password,
                    new Users(password == null ? null : UnsafeBytes.array(password), users.values(), aclFile),
                    tls == null ? null : new TlsSettings(tls, requireClientCertificates, tlsHandshakeTimeout),
                    timeout,
                    scriptTime(),
                    scriptMemoryLimit,
                    maxClients != null ? maxClients : defaultMaxClients(),
                    threads,
                    maxPipeline,
                    orderAcrossKeys,
                    maxUnreadBytes,
                    Math.max(maxUnreadBytes, ReplyMemory.HEAP.maxBytes()),
                    READ_PATIENCE,
                    new RequestParser.Limits(MAX_STRING_BYTES, MAX_ARGUMENTS, MAX_REQUEST_BYTES),
                    clock);
        }

        /** Returns the number of connections that fit into a quarter of the heap. */
        private int defaultMaxClients() {
            long each = tls == null ? CONNECTION_BYTES : TLS_CONNECTION_BYTES;
            return (int) Math.min(MAX_CLIENTS, HeapBudget.HEAP_BYTES / 4 / each);
        }

        private Duration scriptTime() {
            Duration time = scriptTimeLimit != null ? scriptTimeLimit : ScriptLimits.defaultTime(timeout);
            if (time.compareTo(timeout) >= 0) {
                throw new IllegalArgumentException(
                        "scriptTimeLimit = " + time + ": must be less than timeout = " + timeout);
            }
            return time;
        }

        private static <T> T parse(String name, String value, Function<String, T> parser) {
            try {
                return parser.apply(Objects.requireNonNull(value, name));
            } catch (IllegalArgumentException e) {
                throw new IllegalArgumentException(name + " = " + value + ": " + e.getMessage(), e);
            }
        }

        private static Duration atLeastAMillisecond(String name, Duration value) {
            if (Objects.requireNonNull(value, name).compareTo(Duration.ofMillis(1)) < 0) {
                throw new IllegalArgumentException(name + " = " + value + ": must be at least 1 ms");
            }
            return value;
        }

        private static <N extends Number> N positive(String name, N value) {
            if (value.longValue() < 1) {
                throw new IllegalArgumentException(name + " = " + value + ": must be positive");
            }
            return value;
        }
    }
}
