package io.elastickv.embedded;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.elastickv.api.Codecs;
import io.elastickv.api.DistributedMap;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.MapIndex;
import io.elastickv.api.MemberCall;
import io.elastickv.api.OrderedCodecs;
import io.elastickv.api.Watch;
import java.time.Duration;
import java.util.function.Consumer;

/**
 * Adds the services of cluster version 6 to {@link ThirdVersionWork}: an index, and calls to members. This class also
 * runs with the libraries of release 0.5.0, and so may use only the API of that release.
 */
final class SixthVersionWork implements ServicesLoad.Work {
    private static final Duration TIMEOUT = Duration.ofSeconds(20);

    private final ServicesLoad.Work earlier = new ThirdVersionWork();
    private DistributedMap<String, String> owners;
    private MapIndex<String, String, String> byOwner;
    private Watch.Registration handler;

    @Override
    public void start(ElastickvNode node, Consumer<String> failures) {
        earlier.start(node, failures);
        owners = node.map("owners", Codecs.utf8(), Codecs.utf8()).withTimeout(TIMEOUT);
        byOwner = owners.index("owner", OrderedCodecs.string(), MapIndex.Extractor.versioned("1", String::strip));
        handler = greeting(node).handle(greeting -> greeting + node.name());
    }

    @Override
    public void iterate(String load, long iteration) {
        earlier.iterate(load, iteration);
        String key = load + ":" + iteration;
        owners.put(key, load);
        assertThat(byOwner.equalTo(load).keys(2)).containsExactly(key);
        owners.put(key, "nobody");
    }

    @Override
    public void stop() {
        handler.close();
        earlier.stop();
    }

    /** Waits until the list has the given number of members, and each member answers a call. */
    static void assertAllMembersAnswer(ElastickvNode node, int members) {
        await().atMost(ReleaseUpgrade.PATIENCE)
                .untilAsserted(() -> assertThat(greeting(node).onAll("hello "))
                        .hasSize(members)
                        .allSatisfy((member, answer) ->
                                assertThat(answer).succeedsWithin(TIMEOUT).isEqualTo("hello " + member.name())));
    }

    private static MemberCall<String, String> greeting(ElastickvNode node) {
        return node.members().call("greeting", Codecs.utf8(), Codecs.utf8());
    }
}
