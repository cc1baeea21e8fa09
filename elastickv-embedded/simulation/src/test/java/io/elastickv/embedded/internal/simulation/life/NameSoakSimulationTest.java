package io.elastickv.embedded.internal.simulation.life;

import static io.elastickv.embedded.internal.simulation.VirtualTime.SECOND;
import static io.elastickv.embedded.internal.simulation.life.ShortLivedNames.map;
import static io.elastickv.embedded.internal.simulation.life.ShortLivedNames.queue;
import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.api.Bytes;
import io.elastickv.api.KeySlot;
import io.elastickv.api.PutOptions;
import io.elastickv.embedded.SimulatedBuilder;
import io.elastickv.embedded.internal.common.Futures;
import io.elastickv.embedded.internal.lifecycle.shipping.stored.LogLimits;
import io.elastickv.embedded.internal.node.base.NodeConfig;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Uses a new name for each of the {@link ShortLivedNames} every ten seconds, for four hours of virtual time. The
 * longest retention ends after two hours. The last 45 minutes must then need no more space than the same minutes an
 * hour before.
 */
@Tag("simulation")
@Tag("soak")
class NameSoakSimulationTest {
    private static final int ROUNDS_PER_MINUTE = 6;
    private static final int MINUTES = 240;
    private static final int MEASURED_MINUTES = 45;

    /** Has no common divisor with the periods of the node's tasks, so that the samples meet all their phases. */
    private static final int MINUTES_PER_SAMPLE = 4;

    @BeforeAll
    static void prepare() {
        InstanceLogs.install();
    }

    @Test
    void heapStoredBytesDiskAndMeetingPlaceLevelOff() {
        soak(3, (instance, name) -> {}, growth -> assertThat(growth).isEmpty());
    }

    /** One leak keeps an entry for each name. The other leak keeps only the name, on the heap of the calling node. */
    @Test
    void findsPlantedLeaks() {
        soak(
                1,
                (instance, name) -> instance.tell(node -> instance.join(
                        map(node, name).exemptFromDefaultPolicy().async().put("forgotten", "x".repeat(2_000)))),
                growth -> assertThat(growth)
                        .containsKeys(Footprint.STORED, Footprint.DISK, Footprint.MEETING_PLACE)
                        .containsKey("io.elastickv.embedded.internal.map.MapPolicies.exempt"));
    }

    private static void soak(int instances, BiConsumer<Instance, String> leak, Consumer<Map<String, String>> check) {
        Scripts.script(life -> {
            start(life, instances);
            List<Footprint> earlier = new ArrayList<>();
            List<Footprint> later = new ArrayList<>();
            for (int minute = 1; minute <= MINUTES; minute++) {
                for (int round = 0; round < ROUNDS_PER_MINUTE; round++) {
                    useNames(life, "%03d-%d".formatted(minute, round), leak);
                }
                int left = MINUTES - minute;
                boolean isMeasured = left < 120 && left % 60 < MEASURED_MINUTES && left % MINUTES_PER_SAMPLE == 0;
                if (isMeasured || minute % 30 == 0) {
                    Footprint footprint = Footprint.of(life);
                    System.out.println("bytes after " + minute + " minutes: " + footprint);
                    if (isMeasured) {
                        (left < 60 ? later : earlier).add(footprint);
                    }
                }
            }
            Map<String, String> growth = Footprint.growth(earlier, later);
            System.out.println("growth: " + growth);
            check.accept(growth);
        });
    }

    private static void start(Life life, int instances) {
        NodeConfig.Deployment defaults = NodeConfig.Deployment.DEFAULT;
        life.isIdle = true;
        life.logLimits = LogLimits.DEFAULT;
        life.settings = builder ->
                SimulatedBuilder.withMediumLog(builder.backups(defaults.backupInterval(), defaults.retainedBackups()));
        useAllSlots(life.startSettled(instances).get(0));
        // Consumers that never stop keep their nodes' waits open at the leaders.
        for (Instance instance : life.all()) {
            for (String name : List.of("a", "b", "c", "d")) {
                instance.tell(node -> queue(node, name).listen(1, message -> {}));
            }
        }
    }

    /**
     * A replica keeps some objects for each slot that it has ever used. Few names would take days to reach all slots.
     */
    private static void useAllSlots(Instance instance) {
        PutOptions expiring = PutOptions.defaults().expireAfter(Duration.ofSeconds(1));
        BitSet used = new BitSet();
        List<Bytes> keys = new ArrayList<>();
        for (int i = 0; keys.size() < KeySlot.COUNT; i++) {
            Bytes key = Bytes.utf8(Integer.toString(i));
            if (!used.get(KeySlot.of(key))) {
                used.set(KeySlot.of(key));
                keys.add(key);
            }
        }
        for (int from = 0; from < keys.size(); from += 256) {
            List<Bytes> some = keys.subList(from, from + 256);
            instance.tell(node -> instance.join(
                    Futures.all(some.stream().map(key -> node.asyncStore().put(key, key, expiring)))));
        }
    }

    private static void useNames(Life life, String suffix, BiConsumer<Instance, String> leak) {
        long endNanos = life.now() + 60 * SECOND / ROUNDS_PER_MINUTE;
        for (ShortLivedNames kind : ShortLivedNames.values()) {
            kind.use(life.pick(life.instances), life.pick(life.instances), kind + "-" + suffix);
        }
        leak.accept(life.pick(life.instances), "leak-" + suffix);
        life.pass(endNanos - life.now());
    }
}
