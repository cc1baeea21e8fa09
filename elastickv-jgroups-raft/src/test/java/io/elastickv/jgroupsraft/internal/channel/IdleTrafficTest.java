package io.elastickv.jgroupsraft.internal.channel;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.embedded.FreePorts;
import java.util.ArrayList;
import java.util.List;
import java.util.function.ToLongFunction;
import org.jgroups.stack.ProtocolStack;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Counts the messages that the default stack sends while it searches for other partitions. */
class IdleTrafficTest {
    private static final int NODES = 8;

    private final List<Endpoint> endpoints = new ArrayList<>();

    @AfterEach
    void stop() {
        endpoints.forEach(Endpoint::close);
    }

    private long sum(ToLongFunction<ProtocolStack> counter) {
        return endpoints.stream()
                .map(endpoint -> endpoint.channel.jgroups().getProtocolStack())
                .mapToLong(counter)
                .sum();
    }

    private long searches() {
        return sum(
                stack -> stack.<SeedDiscovery>findProtocol(SeedDiscovery.class).getNumberOfDiscoveryRequestsSent());
    }

    private long messages() {
        return sum(stack -> stack.getTransport().getMessageStats().getNumMsgsSent());
    }

    @Test
    void theCostOfASearchDoesNotGrowWithTheView() {
        List<Integer> ports = FreePorts.choose(NODES);
        for (int port : ports) {
            Endpoint endpoint = new Endpoint("n" + port, Endpoint.network(port, ports.subList(0, 1)));
            endpoints.add(endpoint);
            endpoint.connect().top.getTransport().getMessageStats().enable(true);
        }
        Endpoint.awaitTogether(endpoints.toArray(Endpoint[]::new));
        long searchesBefore = searches();
        long messagesBefore = messages();

        Endpoint.eventually().until(() -> searches() - searchesBefore >= 3 * NODES);

        // Each node periodically searches for members from which a network partition has separated it. One search
        // should cost about 16 messages, because it contacts only four members and exchanges four messages with each.
        // These messages are a request, a response, and each side's member list (JGroups view).
        double perSearch = (double) (messages() - messagesBefore) / (searches() - searchesBefore);
        assertThat(perSearch).isBetween(1.0, 24.0);
    }
}
