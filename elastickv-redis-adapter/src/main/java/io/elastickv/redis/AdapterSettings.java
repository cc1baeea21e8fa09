package io.elastickv.redis;

import io.elastickv.api.Bytes;
import io.elastickv.api.Limits;
import io.elastickv.api.UnsafeBytes;
import io.elastickv.embedded.internal.collection.HeapLimits;
import io.elastickv.embedded.internal.shared.ConfiguredPaths;
import io.elastickv.embedded.internal.shared.EvictionPolicy;
import io.elastickv.embedded.internal.shared.KeyspaceEvents;
import io.elastickv.embedded.internal.shared.Placeholders;
import io.elastickv.redis.internal.acl.AclRules;
import io.elastickv.redis.internal.acl.User;
import io.elastickv.redis.internal.acl.Users;
import io.elastickv.redis.internal.command.ScriptLimits;
import io.elastickv.redis.internal.command.ServerMode;
import io.elastickv.redis.internal.memory.ReplyMemory;
import io.elastickv.redis.internal.resp.RequestParser;
import io.elastickv.redis.internal.server.RedisServer;
import io.elastickv.redis.internal.server.TlsSettings;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.function.Supplier;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;

/**
 * Holds and validates the settings of a {@link RedisAdapter.Builder}. The builder's methods of the same names describe
 * the settings.
 */
final class AdapterSettings {

    private static final int MAX_STRING_BYTES = Limits.MAX_VALUE_BYTES + 64 * 1024;
    private static final long MIB = 1 << 20;

    /** A running command needs up to 256 bytes for each argument that is not a key. */
    private static final int MAX_ARGUMENTS = (int) Math.min(RequestParser.MAX_ARGUMENTS, HeapLimits.FREE_BYTES / 256);

    /** Every heap allows one string of the maximum length. */
    private static final long MAX_REQUEST_BYTES = Math.min(64 * MIB, Math.max(17 * MIB, HeapLimits.FREE_BYTES / 4));

    private static final int MAX_CLIENTS = 10_000;
    private static final int CONNECTION_BYTES = 8 * 1024;
    private static final int TLS_CONNECTION_BYTES = 32 * 1024;
    private static final Duration READ_PATIENCE = Duration.ofMinutes(5);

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
    private long maxUnreadBytes = Math.min(
            ReplyMemory.HEAP.maxBytes(), Math.max(32 * MIB, Runtime.getRuntime().maxMemory() / 16));
    private InstantSource clock = InstantSource.system();

    void bind(String bindHost, int bindPort) {
        if (Objects.requireNonNull(bindHost, "host").isBlank()) {
            throw new IllegalArgumentException("host = \"" + bindHost + "\": must not be empty");
        }
        if (bindPort < 0 || bindPort > 65535) {
            throw new IllegalArgumentException("port = " + bindPort + ": must be from 0 to 65535");
        }
        host = Placeholders.requireResolved("host", bindHost);
        port = bindPort;
    }

    void mode(RedisAdapter.Mode value) {
        mode = ServerMode.valueOf(Objects.requireNonNull(value, "mode").name());
    }

    void advertisedHost(String value) {
        if (Objects.requireNonNull(value, "advertisedHost").isBlank()) {
            throw new IllegalArgumentException("advertisedHost = \"" + value + "\": must not be empty");
        }
        advertisedHost = Placeholders.requireResolved("advertisedHost", value);
    }

    void advertisedPort(int value) {
        if (value < 1 || value > 65535) {
            throw new IllegalArgumentException("advertisedPort = " + value + ": must be from 1 to 65535");
        }
        advertisedPort = value;
    }

    void password(String value) {
        if (Objects.requireNonNull(value, "password").isEmpty()) {
            throw new IllegalArgumentException("password = \"\": must not be empty");
        }
        password = Bytes.utf8(Placeholders.requireResolved("password", value));
    }

    void user(String name, String rules) {
        User user = AclRules.parse(Objects.requireNonNull(name, "name"), Objects.requireNonNull(rules, "rules"));
        if (users.putIfAbsent(name, user) != null) {
            throw new IllegalArgumentException("user = " + name + ": defined twice");
        }
    }

    void tlsHandshakeTimeout(Duration value) {
        tlsHandshakeTimeout = atLeastAMillisecond("tlsHandshakeTimeout", value);
    }

    void timeout(Duration value) {
        timeout = atLeastAMillisecond("timeout", value);
    }

    void scriptTimeLimit(Duration value) {
        scriptTimeLimit = atLeastAMillisecond("scriptTimeLimit", value);
    }

    void scriptMemoryLimit(long bytes) {
        if (bytes < 1) {
            throw new IllegalArgumentException("scriptMemoryLimit = " + bytes + ": must be positive");
        }
        scriptMemoryLimit = bytes;
    }

    void maxClients(int value) {
        maxClients = positive("maxClients", value);
    }

    void threads(int value) {
        threads = positive("threads", value);
    }

    void maxPipeline(int value) {
        maxPipeline = positive("maxPipeline", value);
    }

    void maxUnreadBytes(long value) {
        if (value < 1) {
            throw new IllegalArgumentException("maxUnreadBytes = " + value + ": must be positive");
        }
        maxUnreadBytes = value;
    }

    void notifyKeyspaceEvents(String value) {
        try {
            keyspaceEvents = KeyspaceEvents.parse(Objects.requireNonNull(value, "notifyKeyspaceEvents"));
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException("notifyKeyspaceEvents = " + value + ": " + e.getMessage(), e);
        }
    }

    void maxmemoryPolicy(String value) {
        try {
            evictionPolicy = EvictionPolicy.parse(Objects.requireNonNull(value, "maxmemoryPolicy"));
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException("maxmemoryPolicy = " + value + ": " + e.getMessage(), e);
        }
    }

    /** Returns the eviction policy to select, or null to leave the cluster's policy unchanged. */
    @Nullable
    EvictionPolicy evictionPolicy() {
        return evictionPolicy;
    }

    void aclFile(Path value) {
        aclFile = ConfiguredPaths.resolve("aclFile", Objects.requireNonNull(value, "aclFile"));
    }

    void tls(Supplier<SSLContext> contexts) {
        tls = Objects.requireNonNull(contexts, "tls");
    }

    void requireClientCertificates(boolean value) {
        requireClientCertificates = value;
    }

    void orderAcrossKeys(boolean value) {
        orderAcrossKeys = value;
    }

    void clock(InstantSource value) {
        clock = Objects.requireNonNull(value, "clock");
    }

    /** Returns the keyspace notifications to select, or null to leave the cluster's selection unchanged. */
    @Nullable
    KeyspaceEvents keyspaceEvents() {
        return keyspaceEvents;
    }

    /** Checks that the settings do not contradict each other, and returns the configuration of the server. */
    RedisServer.Config toConfig() {
        if (requireClientCertificates && tls == null) {
            throw new IllegalArgumentException("requireClientCertificates = true: needs tls");
        }
        if (password != null && users.containsKey(Users.DEFAULT)) {
            throw new IllegalArgumentException(
                    "password and user = default: both settings define the user 'default'; remove one"
                            + " of them. To keep both a password and rules, put the password into the user's"
                            + " rules");
        }
        return new RedisServer.Config(
                host,
                port,
                mode,
                advertisedHost,
                advertisedPort,
                password,
                new Users(password == null ? null : UnsafeBytes.array(password), users.values(), aclFile),
                tls == null ? null : new TlsSettings(tls, requireClientCertificates, tlsHandshakeTimeout),
                timeout,
                scriptLimits(),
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
        return (int) Math.min(MAX_CLIENTS, Runtime.getRuntime().maxMemory() / 4 / each);
    }

    private ScriptLimits scriptLimits() {
        Duration time = scriptTimeLimit != null ? scriptTimeLimit : ScriptLimits.defaultTime(timeout);
        if (time.compareTo(timeout) >= 0) {
            throw new IllegalArgumentException(
                    "scriptTimeLimit = " + time + ": must be less than timeout = " + timeout);
        }
        return new ScriptLimits(time, scriptMemoryLimit);
    }

    private static Duration atLeastAMillisecond(String name, Duration value) {
        if (Objects.requireNonNull(value, name).compareTo(Duration.ofMillis(1)) < 0) {
            throw new IllegalArgumentException(name + " = " + value + ": must be at least 1 ms");
        }
        return value;
    }

    private static int positive(String name, int value) {
        if (value < 1) {
            throw new IllegalArgumentException(name + " = " + value + ": must be positive");
        }
        return value;
    }
}
