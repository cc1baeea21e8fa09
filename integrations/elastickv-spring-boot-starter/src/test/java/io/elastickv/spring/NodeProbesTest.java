package io.elastickv.spring;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.api.ClusterEvent;
import io.elastickv.api.ClusterListener;
import io.elastickv.api.ClusterStatus;
import io.elastickv.api.ClusterView;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.Readiness;
import io.elastickv.api.ShardInfo;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class NodeProbesTest {
    private final List<ClusterListener> listeners = new ArrayList<>();
    private final List<String> missing = new ArrayList<>(List.of("no replica yet"));

    private Optional<String> outage = Optional.empty();
    private ShardInfo.State state = ShardInfo.State.SERVING;
    private final ClusterStatus status =
            fake(ClusterStatus.class, (proxy, method, arguments) -> switch (method.getName()) {
                case "shards" -> List.of(new ShardInfo(7, List.of(), 1, List.of("n1"), Optional.of("n1"), 1, state));
                case "outage" -> outage;
                case "problems" -> outage.stream().toList();
                default -> InvocationHandler.invokeDefault(proxy, method, arguments);
            });
    private final ClusterView cluster = fake(ClusterView.class, (proxy, method, arguments) -> {
        if (method.getName().equals("subscribe")) {
            listeners.add((ClusterListener) arguments[0]);
            return null;
        }
        return method.getName().equals("readiness") ? new Readiness("n1", missing, List.of()) : status;
    });

    private final NodeProbes probes = new NodeProbes(fake(
            ElastickvNode.class, (proxy, method, arguments) -> method.getName().equals("name") ? "n1" : cluster));

    private static <T> T fake(Class<T> type, InvocationHandler handler) {
        return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, handler));
    }

    @Test
    void aReadyNodeIsUnreadyButAliveWhileTheMajorityIsLost() {
        assertThat(probes.isReady()).isFalse();
        missing.clear();
        assertThat(probes.isReady()).isTrue();

        listeners.get(0).onEvent(new ClusterEvent.MajorityLost("n2 and n3 are gone"));
        assertThat(probes.isReady()).isFalse();
        assertThat(probes.hasFailed()).isFalse();
        assertThat(probes.health())
                .isEqualTo(new NodeProbes.Verdict("DOWN", Map.of("lostMajority", "n2 and n3 are gone")));

        listeners.get(0).onEvent(new ClusterEvent.MajorityRestored());
        assertThat(probes.isReady()).isTrue();
        assertThat(probes.health().status()).isEqualTo("UP");
    }

    @Test
    void anUnavailableShardFailsTheHealthCheckButOnlyAnOutageFailsReadiness() {
        missing.clear();
        state = ShardInfo.State.NO_LEADER;
        assertThat(probes.health().status()).isEqualTo("DOWN");
        assertThat(probes.isReady()).isTrue();

        outage = Optional.of("no meeting place");
        assertThat(probes.isReady()).isFalse();
        assertThat(probes.hasFailed()).isFalse();
        assertThat(probes.health().details())
                .containsEntry("health", ClusterStatus.Health.UNAVAILABLE)
                .containsEntry("problems", List.of("no meeting place"));

        outage = Optional.empty();
        assertThat(probes.isReady()).isTrue();
    }
}
