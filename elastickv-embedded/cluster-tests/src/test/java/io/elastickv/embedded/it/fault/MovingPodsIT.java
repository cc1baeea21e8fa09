package io.elastickv.embedded.it.fault;

import static org.awaitility.Awaitility.await;

import io.elastickv.api.ElastickvNode;
import io.elastickv.embedded.Elastickv;
import io.elastickv.embedded.NameServer;
import io.elastickv.embedded.NetworkNamespaces;
import io.elastickv.embedded.ProcessMember;
import io.elastickv.embedded.PutLoad;
import io.elastickv.embedded.history.HistoryLines;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests the life cycle of the StatefulSet in docs/operations/kubernetes.md. The pods run in network namespaces, get a
 * new IP address at every start, and use a DNS server and a shared secret.
 */
@Tag("netns")
@Timeout(300)
final class MovingPodsIT {
    private static final int SIZE = 3;
    private static final int ENTRIES = 2_000;
    private static final String SECRET = "0123456789abcdef";
    private static final Duration PATIENCE = Duration.ofSeconds(60);

    @TempDir
    Path directory;

    private final Map<Integer, ProcessMember> pods = new ConcurrentHashMap<>();
    private NetworkNamespaces network;
    private NameServer dns;

    @BeforeEach
    void makeNetwork() throws IOException {
        network = new NetworkNamespaces(SIZE);
        dns = new NameServer(network.addressOfClient(), "app-headless.svc.test");
        Files.writeString(
                directory.resolve("resolv.conf"), "search svc.test\nnameserver " + network.addressOfClient() + "\n");
    }

    @AfterEach
    void removeNetwork() {
        List.copyOf(pods.keySet()).forEach(this::kill);
        dns.close();
        network.close();
    }

    private ProcessMember start(int pod, boolean discovers) {
        network.renumber(pod);
        Map<String, String> settings = new HashMap<>(Map.of(
                "host",
                network.addressOf(pod),
                "port",
                "7801",
                "secret",
                SECRET,
                "shards",
                "2",
                "directory",
                directory.resolve("volume" + pod).toString()));
        if (discovers) {
            settings.putAll(Map.of("dns", "app-headless:7801", "founder", "app-0"));
        }
        // Only this pod sees the mount, because "ip netns exec" creates a mount namespace.
        List<String> prefix = new ArrayList<>(network.prefixOf(pod));
        prefix.addAll(List.of(
                "sh",
                "-c",
                "mount --bind \"$0\" /etc/resolv.conf && exec \"$@\"",
                directory.resolve("resolv.conf").toString()));
        // The JVM caches DNS answers forever, so a pod that relied on the cache would never find a new address.
        prefix.addAll(List.of("env", "JDK_JAVA_OPTIONS=-Dsun.net.inetaddr.ttl=-1"));
        pods.put(pod, new ProcessMember("app-" + pod, prefix, "128m", settings, new HistoryLines()));
        return pods.get(pod);
    }

    private void kill(int pod) {
        ProcessMember ended = pods.remove(pod);
        ended.kill();
        ended.awaitEnd();
    }

    private List<String> addresses() {
        return pods.keySet().stream().map(network::addressOf).toList();
    }

    private ElastickvNode client() {
        ElastickvNode client = Elastickv.builder()
                .name("client")
                .storageless()
                .address(network.addressOfClient(), 0)
                .sharedSecret(SECRET)
                .discovery(() -> addresses().stream().map(ip -> ip + ":7801").toList())
                .start();
        client.awaitReady(PATIENCE);
        return client;
    }

    @Test
    void podsStartInOrderAndComeBackElsewhereAloneAndAllAtOnce() {
        for (int pod = 0; pod < SIZE; pod++) {
            ProcessMember started = start(pod, true);
            dns.publish(addresses());
            started.awaitServing();
        }
        try (ElastickvNode client = client()) {
            PutLoad.fill(client.store(), ENTRIES);
            for (int pod = 0; pod < SIZE; pod++) {
                String name = "app-" + pod;
                await().atMost(PATIENCE)
                        .until(() -> client.cluster()
                                .readiness(name, Duration.ofMillis(300))
                                .mayStop());
                kill(pod);
                System.out.println(name + " at a new address, without DNS: serves "
                        + start(pod, false).awaitServing() / 1_000_000 + " ms after the start of its JVM");
            }
        }

        IntStream.range(0, SIZE).forEach(this::kill);
        IntStream.range(0, SIZE).forEach(pod -> start(pod, true));
        // Publish the new addresses in DNS late, after every JVM has already cached the old addresses.
        await().atMost(PATIENCE)
                .until(() -> pods.values().stream().allMatch(pod -> pod.output().contains(ProcessMember.STARTED)));
        dns.publish(addresses());
        long publishedNanos = System.nanoTime();
        long sinceStartNanos = pods.values().stream()
                .mapToLong(ProcessMember::awaitServing)
                .max()
                .orElseThrow();
        Duration sincePublished = Duration.ofNanos(System.nanoTime() - publishedNanos);
        System.out.println("all at new addresses: serve " + sincePublished.toMillis() + " ms after DNS had them, "
                + sinceStartNanos / 1_000_000 + " ms after the start of their JVMs");
        try (ElastickvNode client = client()) {
            BitSet all = new BitSet();
            all.set(0, ENTRIES);
            PutLoad.checkEntries(client.store(), all);
        }
    }
}
