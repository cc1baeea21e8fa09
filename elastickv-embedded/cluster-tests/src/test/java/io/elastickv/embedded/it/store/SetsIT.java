package io.elastickv.embedded.it.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.elastickv.api.Codec;
import io.elastickv.api.CodecException;
import io.elastickv.api.Codecs;
import io.elastickv.api.DistributedSet;
import io.elastickv.api.DistributedSortedSet;
import io.elastickv.api.DistributedSortedSet.ScoreRange;
import io.elastickv.api.DistributedSortedSet.Scored;
import io.elastickv.api.Expiry;
import io.elastickv.api.InvalidRequestException;
import io.elastickv.api.Transaction;
import io.elastickv.embedded.ServicesFixture;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests sets and sorted sets on three members and a node without storage. */
final class SetsIT extends ServicesFixture {
    private static final Codec<Long> OWN_CODEC = Codecs.of("Long", Codecs.int64()::encode, Codecs.int64()::decode);

    private static List<Long> numbers(long from, long to) {
        return LongStream.range(from, to).boxed().toList();
    }

    @Test
    void aSetIsSharedByAllNodes() {
        DistributedSet<String> set = node.set("shared", Codecs.utf8());
        DistributedSet.Async<String> async = client.set("shared", Codecs.utf8()).async();
        assertThat(set.add("a")).isTrue();
        assertThat(async.add("a").join()).isFalse();
        assertThat(async.addAll(List.of("a", "", "c", "c")).join()).isEqualTo(2);
        assertThat(set.stream()).containsExactlyInAnyOrder("a", "", "c");
        assertThat(set.removeAll(List.of("", "x"))).isEqualTo(1);
        assertThat(async.remove("c").join()).isTrue();
        assertThat(set.contains("c")).isFalse();
        assertThat(async.contains("a").join()).isTrue();
        assertThat(async.pop().join()).contains("a");
        assertThat(set.pop()).isEmpty();
        assertThat(node.store().get(set.storeKey())).isEmpty();
    }

    @Test
    void aListingForgetsASetWhoseKeyWasDeletedDirectly() {
        DistributedSet<String> deleted = node.set("!deleted", Codecs.utf8());
        deleted.add("a");
        node.set("!kept", Codecs.utf8()).add("a");
        node.store().delete(deleted.storeKey());
        await().atMost(Duration.ofSeconds(60))
                .until(() -> node.admin().collections(1, Duration.ofSeconds(30)).stream()
                        .anyMatch(found -> found.name().equals("!kept")));
    }

    @Test
    void aSortedSetAnswersByRankAndByScore() {
        DistributedSortedSet<String> set = client.sortedSet("shared", Codecs.utf8());
        assertThat(set.addAll(Map.of("a", 1.0, "b", 2.0, "c", 2.0, "d", Double.POSITIVE_INFINITY)))
                .isEqualTo(4);
        assertThat(set.add("a", 5)).isFalse();
        assertThat(set.async().incrementScore("a", -1.5).join()).isEqualTo(3.5);
        assertThat(set.score("a")).hasValue(3.5);
        assertThat(set.score("x")).isEmpty();
        assertThat(set.rank("a")).hasValue(2);
        assertThat(set.descendingRank("a")).hasValue(1);
        assertThat(set.descendingRank("x")).isEmpty();
        assertThat(set.range(1, 2)).containsExactly(new Scored<>("c", 2), new Scored<>("a", 3.5));
        assertThat(set.descendingRange(2, 9)).extracting(Scored::member).containsExactly("c", "b");
        assertThat(set.descendingRange(Long.MAX_VALUE, 9)).isEmpty();
        assertThat(set.rangeByScore(2, 3.5, 9)).extracting(Scored::member).containsExactly("b", "c", "a");
        assertThat(set.countByScore(4, 1)).isZero();
        assertThat(set.popHighest()).contains(new Scored<>("d", Double.POSITIVE_INFINITY));
        assertThat(set.popLowest()).contains(new Scored<>("b", 2));
        assertThat(set.removeByScore(0, 2)).isEqualTo(1);
        assertThat(set.size()).isEqualTo(1);
    }

    @Test
    void concurrentCallsEachTakeEffectOnce() {
        node.set("work", Codecs.int64()).addAll(numbers(0, 1_000));
        Set<Long> taken = ConcurrentHashMap.newKeySet();
        onAllNodes(25, through -> {
            taken.add(through.set("work", Codecs.int64()).pop().orElseThrow());
            through.sortedSet("work", Codecs.utf8()).incrementScore("done", 1);
        });
        assertThat(taken).hasSize(100);
        assertThat(node.set("work", Codecs.int64()).size()).isEqualTo(900);
        assertThat(node.sortedSet("work", Codecs.utf8()).score("done")).hasValue(100);
    }

    @Test
    void largeSetsAreIteratedInPagesAndSurviveASplitAndAMerge() {
        DistributedSet<Long> set = client.set("{large}", Codecs.int64());
        DistributedSortedSet<Long> sorted = client.sortedSet("{large}", Codecs.int64());
        List<Long> members = numbers(0, 10_000);
        set.addAll(members);
        sorted.addAll(members.stream().collect(Collectors.toMap(member -> member, Long::doubleValue)));
        splitAndMergeAt(set.storeKey());

        assertThat(set.stream().sorted().toList()).isEqualTo(members);
        List<Long> visited = new ArrayList<>();
        sorted.async().forEach(scored -> visited.add(scored.member())).join();
        assertThat(visited).isEqualTo(members);

        assertThat(sorted.removeByScore(1, 9_998)).isEqualTo(9_998);
        assertThat(sorted.stream().map(Scored::member)).containsExactly(0L, 9_999L);
        set.async().clear().join();
        assertThat(set.size()).isZero();
    }

    @Test
    void changesInATransactionCommitTogetherOrNotAtAll() {
        DistributedSet<String> open = client.set("open", Codecs.utf8());
        DistributedSortedSet<String> done = client.sortedSet("done", Codecs.utf8());
        open.add("job");
        Function<Transaction, Boolean> move = tx -> open.in(tx).remove("job")
                && done.in(tx).add("job", 7)
                && done.in(tx).size() == 1;
        assertThatThrownBy(() -> client.store()
                        .transact(tx -> move.apply(tx) && open.in(tx).async() != null))
                .isInstanceOf(IllegalStateException.class)
                .hasMessageContaining("no asynchronous form");
        assertThat(List.of(open.size(), done.size())).containsExactly(1L, 0L);
        assertThat(client.store().transact(move)).isTrue();
        assertThat(List.of(open.size(), done.size())).containsExactly(0L, 1L);
    }

    @Test
    void aSetExpiresAsAWhole() {
        DistributedSet<Long> set = node.set("expiring", Codecs.int64());
        assertThat(set.expire(Expiry.after(Duration.ofDays(1)))).isFalse();
        set.addAll(numbers(0, 1_000));
        assertThat(set.expire(Expiry.after(Duration.ofDays(1)))).isTrue();
        set.add(-1L);
        assertThat(node.store().metadata(set.storeKey()).orElseThrow().expiresAt())
                .isPresent();
        set.expire(Expiry.never());
        assertThat(node.store().metadata(set.storeKey()).orElseThrow().expiresAt())
                .isEmpty();
        set.expire(Expiry.after(Duration.ofMillis(1)));
        await().atMost(PATIENCE).until(() -> set.size() == 0);
        set.add(5L);
        assertThat(set.stream()).containsExactly(5L);
        assertThat(set.expire(Expiry.at(Instant.EPOCH))).isTrue();
        assertThat(set.size()).isZero();
    }

    @Test
    void aSetThatExpiresBeforeTheCommitDoesNotComeBack() {
        DistributedSet<Long> set = node.set("expiresEarly", Codecs.int64());
        set.addAll(numbers(0, 1000));
        set.expire(Expiry.after(Duration.ofMillis(300)));
        node.store().withTimeout(Duration.ofSeconds(120)).transact(tx -> {
            set.in(tx).add(-1L);
            await().atMost(Duration.ofSeconds(60))
                    .until(() -> node.store().get(set.storeKey()).isEmpty());
            return true;
        });
        assertThat(set.stream()).containsExactly(-1L);
    }

    @Test
    void invalidCallsAreRefusedAndChangeNothing() {
        DistributedSortedSet<String> set = client.sortedSet("invalid", Codecs.utf8());
        set.add("a", Double.POSITIVE_INFINITY);
        assertRefused(() -> set.incrementScore("a", Double.NEGATIVE_INFINITY), "not a number");
        assertRefused(() -> set.add("b", Double.NaN), "NaN");
        assertRefused(() -> set.add("b".repeat(70_000), 1), "member length");
        assertRefused(() -> set.range(0, Integer.MAX_VALUE), "limit");
        assertRefused(() -> set.range(-1, 1), "rank");
        assertRefused(() -> set.removeAll(Collections.nCopies(10_001, "a")), "split the members");
        assertRefused(() -> client.set("", Codecs.utf8()), "name length");
        assertThat(set.async().add("b", Double.NaN)).isCompletedExceptionally();
        assertThat(set.stream()).containsExactly(new Scored<>("a", Double.POSITIVE_INFINITY));
        assertThatThrownBy(() -> client.sortedSet("invalid", Codecs.int64()).range(0, 1))
                .isInstanceOf(CodecException.class);

        node.store().put(b("set:taken"), b("text"));
        assertRefused(() -> client.set("taken", Codecs.utf8()).add("a"), "set taken: the key holds a string");
    }

    @Test
    void rangesOfScoresMayBeExclusiveAndDescending() {
        DistributedSortedSet<String> set = client.sortedSet("bounds", Codecs.utf8());
        double infinity = Double.POSITIVE_INFINITY;
        ScoreRange all = ScoreRange.all();
        assertThat(set.descendingRangeByScore(all, 9)).isEmpty();
        set.addAll(Map.of("bottom", -infinity, "zero", -0.0, "a", 1.0, "b", 1.0, "c", 2.0, "top", infinity));
        assertThat(set.descendingRangeByScore(all.atLeast(1).below(infinity), 9))
                .extracting(Scored::member)
                .containsExactly("c", "b", "a");
        assertThat(set.async().descendingRangeByScore(all.below(2), 1).join()).containsExactly(new Scored<>("b", 1));
        assertThat(set.descendingRangeByScore(all.below(-infinity), 9)).isEmpty();
        assertThat(set.descendingRangeByScore(all.above(1).below(2), 9)).isEmpty();
        assertThat(set.rangeByScore(all.above(-infinity).atMost(0), 9))
                .extracting(Scored::member)
                .containsExactly("zero");
        assertThat(List.of(all.above(0), all.below(0), all.above(infinity), all.atLeast(infinity)))
                .extracting(scores -> set.countByScore(scores))
                .containsExactly(4L, 1L, 0L, 1L);
        assertThat(set.async().removeByScore(all.above(1)).join()).isEqualTo(2);
        assertRefused(() -> all.above(Double.NaN), "NaN");
    }

    @Test
    void addIfHigherKeepsTheBestOfConcurrentScores() {
        AtomicInteger next = new AtomicInteger();
        onAllNodes(
                10,
                through ->
                        through.sortedSet("best", Codecs.utf8()).addIfHigher("ann", next.getAndIncrement() * 7 % 40));
        DistributedSortedSet<String> set = client.sortedSet("best", Codecs.utf8());
        assertThat(set.score("ann")).hasValue(39);
        assertThat(set.async().addIfHigher("ann", 39).join()).isFalse();
        assertThat(set.async().addIfLower("ann", 40).join()).isFalse();
        List<Boolean> changed = client.store()
                .transact(tx -> List.of(
                        set.in(tx).addIfHigher("bob", -5),
                        set.in(tx).addIfHigher("bob", -6),
                        set.in(tx).addIfLower("ann", 3)));
        assertThat(changed).containsExactly(true, false, true);
        assertThat(set.stream()).containsExactly(new Scored<>("bob", -5), new Scored<>("ann", 3));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aPopLeavesAMemberThatItCannotDecode(boolean leaderHasTheCodec) {
        Codec<Long> codec = leaderHasTheCodec ? Codecs.int64() : OWN_CODEC;
        node.set("unreadable", Codecs.utf8()).add("text");
        node.sortedSet("unreadable", Codecs.utf8()).add("text", 1);
        DistributedSet<Long> set = client.set("unreadable", codec);
        DistributedSortedSet<Long> sorted = client.sortedSet("unreadable", codec);
        assertThatThrownBy(set::pop).isInstanceOf(CodecException.class);
        assertThatThrownBy(sorted::popLowest).isInstanceOf(CodecException.class);
        assertThatThrownBy(set.async().pop()::join).hasCauseInstanceOf(CodecException.class);
        assertThatThrownBy(sorted.async().popHighest()::join).hasCauseInstanceOf(CodecException.class);
        client.store().transact(tx -> {
            assertThatThrownBy(set.in(tx)::pop).isInstanceOf(CodecException.class);
            assertThatThrownBy(sorted.in(tx)::popLowest).isInstanceOf(CodecException.class);
            return true;
        });
        assertThat(node.set("unreadable", Codecs.utf8()).pop()).contains("text");
        assertThat(node.sortedSet("unreadable", Codecs.utf8()).popLowest()).contains(new Scored<>("text", 1));
    }

    @Test
    void anErrorOfTheCodecFailsTheFuture() {
        node.sortedSet("errors", Codecs.utf8()).add("a", 1);
        Codec<String> broken = Codecs.of(
                "Broken",
                member -> {
                    throw new NoClassDefFoundError();
                },
                bytes -> {
                    throw new NoClassDefFoundError();
                });
        DistributedSortedSet.Async<String> set =
                client.sortedSet("errors", broken).async();
        for (CompletableFuture<?> reading : List.of(set.popLowest(), set.range(0, 1), set.forEach(member -> {}))) {
            assertThatThrownBy(reading::join).hasCauseInstanceOf(CodecException.class);
        }
        assertThat(set.add("b", 1)).isCompletedExceptionally();
        assertThat(set.size().join()).isOne();
    }

    @Test
    void concurrentPopsWithTheApplicationsCodecReturnEachMemberOnce() {
        node.sortedSet("popped", OWN_CODEC).addAll(numbers(0, 40).stream().collect(Collectors.toMap(n -> n, n -> 0.0)));
        Set<Long> popped = ConcurrentHashMap.newKeySet();
        onAllNodes(
                10,
                through -> popped.add(through.sortedSet("popped", OWN_CODEC)
                        .popLowest()
                        .orElseThrow()
                        .member()));
        assertThat(popped).containsExactlyInAnyOrderElementsOf(numbers(0, 40));
    }

    private static void assertRefused(Runnable call, String message) {
        assertThatThrownBy(call::run)
                .isInstanceOf(InvalidRequestException.class)
                .hasMessageContaining(message);
    }
}
