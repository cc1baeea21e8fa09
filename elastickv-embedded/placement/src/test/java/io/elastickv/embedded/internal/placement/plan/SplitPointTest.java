package io.elastickv.embedded.internal.placement.plan;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import io.elastickv.api.SlotRange;
import io.elastickv.embedded.internal.placement.plan.model.SlotLoads;
import io.elastickv.embedded.internal.storage.engine.StorageOptions;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

final class SplitPointTest {

    private static SplitPoint split(double... loads) {
        int[] slots = new int[loads.length];
        for (int i = 0; i < slots.length; i++) {
            slots[i] = i;
        }
        return SplitPoint.byLoad(List.of(new SlotRange(0, loads.length - 1)), SlotLoads.of(slots, loads), 0.25);
    }

    @Test
    void cutsWhereThePrefixSumIsNearestToHalf() {
        assertThat(split(4, 1, 1, 1, 1).childSlots()).containsExactly(new SlotRange(1, 4));
        assertThat(split(1, 1, 1, 1, 4).childSlots()).containsExactly(new SlotRange(4, 4));
    }

    @Test
    void takesOutAWindowWhereNoCutIsEvenEnough() {
        SplitPoint point = split(3, 4, 3);
        assertThat(point.childSlots()).containsExactly(new SlotRange(1, 1));
        assertThat(point.imbalance()).isLessThanOrEqualTo(0.25);
        assertThat(point.isolated()).isEqualTo(-1);
    }

    @Test
    void isolatesASlotWithMoreThanHalf() {
        assertThat(split(1, 1, 9, 1).isolated()).isEqualTo(2);
        assertThat(split(1, 1, 9, 1).childSlots()).containsExactly(new SlotRange(2, 2));
    }

    @Test
    void doesNotSplitASingleSlotOrWhatNothingIsKnownOf() {
        assertThat(split(5)).isNull();
        assertThat(split(0, 0, 0)).isNull();
    }

    @Test
    void cutsOffATailWithAPartOfTheLoadBetweenBucketsIfItCan() {
        int[] slots = new int[1024];
        double[] loads = new double[1024];
        for (int i = 0; i < slots.length; i++) {
            slots[i] = i;
            loads[i] = 2;
        }
        List<SlotRange> all = List.of(new SlotRange(0, 1023));
        SlotLoads known = SlotLoads.of(slots, loads);
        assertThat(SplitPoint.tail(all, known, 0.27).childSlots()).containsExactly(new SlotRange(768, 1023));
        assertThat(SplitPoint.tail(all, known, 0.375).childSlots()).containsExactly(new SlotRange(640, 1023));
        assertThat(SplitPoint.tail(List.of(new SlotRange(0, 1)), known, 0.2)).isNull();
        assertThat(SplitPoint.tail(all, SlotLoads.UNKNOWN, 0.5)).isNull();
    }

    @Test
    void keepsToTheImbalanceOrIsolates() {
        SplittableRandom random = new SplittableRandom(7);
        int split = 0;
        for (int i = 0; i < 2000; i++) {
            double[] loads = new double[2 + random.nextInt(30)];
            for (int s = 0; s < loads.length; s++) {
                loads[s] = random.nextInt(10) == 0 ? random.nextInt(1000) : random.nextInt(20);
            }
            SplitPoint point = split(loads);
            if (point != null) {
                split++;
                assertThat(point.isolated() >= 0 || point.imbalance() <= 0.25).isTrue();
                double sum = 0;
                double total = 0;
                for (int s = 0; s < loads.length; s++) {
                    int slot = s;
                    total += loads[s];
                    sum += point.childSlots().stream().anyMatch(range -> range.contains(slot)) ? loads[s] : 0;
                }
                assertThat(sum / total).isCloseTo(point.part(), org.assertj.core.data.Offset.offset(1e-9));
            }
        }
        assertThat(split).isGreaterThan(1900);
    }

    @Test
    void aPartIsTakenFromTheEndOrElseFromTheMiddle() {
        List<SlotRange> all = List.of(new SlotRange(0, 3));
        SlotLoads loads = SlotLoads.of(new int[] {0, 1, 2, 3}, new double[] {3, 1, 2, 4});
        assertThat(SplitPoint.ofPart(all, loads, 0.6).childSlots()).containsExactly(new SlotRange(2, 3));
        assertThat(SplitPoint.ofPart(all, loads, 0.2).childSlots()).containsExactly(new SlotRange(2, 2));
        assertThat(SplitPoint.ofPart(all, loads, 0.05)).isNull();
        assertThat(SplitPoint.ofPart(all, SlotLoads.UNKNOWN, 0.5)).isNull();
    }

    @Test
    void aPartIsNearlyAsCloseToTheWantedLoadAsAnyRangeOfSlots() {
        SplittableRandom random = new SplittableRandom(11);
        for (int round = 0; round < 2000; round++) {
            int[] slots = IntStream.range(0, 2 + random.nextInt(20)).toArray();
            double[] loads = IntStream.of(slots)
                    .mapToDouble(slot -> slot > 0 && random.nextInt(4) == 0 ? 0 : 1 / (0.02 + random.nextDouble()))
                    .toArray();
            SlotLoads known = SlotLoads.of(slots, loads);
            double wanted = 0.02 + 0.83 * random.nextDouble();
            double closest = 1;
            for (int from = 0; from < slots.length; from++) {
                for (int to = from + 1; to <= slots.length && to - from < slots.length; to++) {
                    double part = Arrays.stream(loads, from, to).sum() / known.total();
                    closest = Math.min(closest, Math.abs(part - wanted));
                }
            }

            SplitPoint point = SplitPoint.ofPart(List.of(new SlotRange(0, slots.length - 1)), known, wanted);

            if (point == null) {
                assertThat(closest).isGreaterThan(wanted / 2);
                continue;
            }
            assertThat(point.childSlots()).hasSize(1);
            SlotRange child = point.childSlots().get(0);
            assertThat(child.size()).isLessThan(slots.length);
            assertThat(Arrays.stream(loads, child.first(), child.last() + 1).sum() / known.total())
                    .isCloseTo(point.part(), within(1e-9));
            int hottest = IntStream.of(slots).reduce(0, (a, b) -> loads[b] > loads[a] ? b : a);
            if (known.of(hottest) > known.total() / 2) {
                assertThat(child).isEqualTo(new SlotRange(hottest, hottest));
            } else {
                assertThat(point.part()).isCloseTo(wanted, within(Math.max(closest, wanted / 10) + 1e-9));
            }
        }
    }

    @Test
    void aCutBetweenTwoBucketsIsPreferredToOneThatIsLittleMoreEven() {
        double[] loads = new double[2048];
        Arrays.fill(loads, 1);
        Arrays.fill(loads, 2000, 2048, 3); // The most even split point is slot 1072.
        assertThat(split(loads).childSlots()).containsExactly(new SlotRange(1024, 2047));
        // The most even split point is in this range, far from any bucket boundary.
        Arrays.fill(loads, 1100, 1200, 15);
        assertThat(split(loads).childSlots().get(0).first()).isBetween(1100, 1199);
        assertThat(SplitPoint.SLOTS_OF_BUCKET).isEqualTo(StorageOptions.DEFAULTS.slotsPerBucket());
    }

    @Test
    void ofSeveralRangesKeepsTheGaps() {
        SlotLoads loads = SlotLoads.of(new int[] {1, 5, 6, 9}, new double[] {1, 1, 1, 1});
        SplitPoint point =
                SplitPoint.byLoad(List.of(new SlotRange(1, 1), new SlotRange(5, 6), new SlotRange(9, 9)), loads, 0.25);
        assertThat(point.childSlots()).containsExactly(new SlotRange(6, 6), new SlotRange(9, 9));
    }
}
