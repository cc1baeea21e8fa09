package io.elastickv.embedded.internal.routing.leader;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.api.KeySlot;
import io.elastickv.embedded.internal.command.field.TransactionId;
import io.elastickv.embedded.internal.common.KeyInterval;
import io.elastickv.embedded.internal.servicestate.Footprint;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Compares the searches of the index with a search through all requests. */
final class FootprintIndexTest {

    @Test
    void smallAndLargeSetsFindTheLatestConflictingRequest() {
        for (int seed = 0; seed < 200; seed++) {
            SplittableRandom random = new SplittableRandom(seed);
            int maxSize = random.nextInt(1, 16);
            FootprintIndex index = new FootprintIndex();
            List<LockRequest> all = new ArrayList<>();
            for (int step = 0; step < 100; step++) {
                // Requests do not enter a set in the order of their sequence numbers.
                LockRequest request = randomRequest(random, 100L * random.nextInt(100) + step);

                assertThat(index.conflict(request)).as("seed %d", seed).isSameAs(latest(all, request, other -> true));
                assertThat(index.predecessor(request))
                        .as("seed %d", seed)
                        .isSameAs(latest(all, request, other -> other.sequence < request.sequence));
                assertThat(index.olderConflict(request))
                        .as("seed %d", seed)
                        .isSameAs(latest(all, request, other -> other.owner().compareTo(request.owner()) < 0));

                request.moveTo(index);
                all.add(request);
                if (all.size() > maxSize) {
                    all.remove(random.nextInt(all.size())).moveTo(null);
                }
            }
        }
    }

    private static @Nullable LockRequest latest(
            List<LockRequest> all, LockRequest request, Predicate<LockRequest> filter) {
        return all.stream()
                .filter(other -> other.footprint.conflictsWith(request.footprint) && filter.test(other))
                .reduce((first, second) -> first.sequence > second.sequence ? first : second)
                .orElse(null);
    }

    private static LockRequest randomRequest(SplittableRandom random, long sequence) {
        TransactionId owner = new TransactionId(random.nextInt(8), 0, 0, 0);
        byte[] key = randomKey(random);
        Footprint footprint = random.nextInt(4) == 0
                ? Footprint.ofRange(owner, KeySlot.of(key), KeyInterval.withPrefix(key), random.nextBoolean())
                : Footprint.ofKeys(owner, List.of(key, randomKey(random)), random.nextBoolean());
        LockRequest request = new LockRequest(LockRequest.Kind.PREPARE, footprint, null, null);
        request.sequence = sequence;
        return request;
    }

    private static byte[] randomKey(SplittableRandom random) {
        return ("{" + random.nextInt(3) + "}" + Integer.toBinaryString(random.nextInt(8))).getBytes(UTF_8);
    }
}
