package io.elastickv.embedded.internal.simulation;

import io.elastickv.api.Bytes;
import io.elastickv.api.Codecs;
import io.elastickv.api.DistributedSortedSet;
import io.elastickv.api.DistributedSortedSet.Scored;
import io.elastickv.embedded.internal.collection.Head;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Grows, shrinks and deletes a sorted set whose members are so long that the set needs pages. Each change also appends
 * its number to a journal in the same transaction. The journal gives the order of the changes, so replaying the journal
 * on a model gives every state that a read may return. In the end, the page sweeper must have removed the pages of all
 * deleted sets.
 */
final class CollectionWorkload extends Workload {
    private static final String PROPERTY = "collection";
    private static final String NAME = "scores{a}";
    private static final String PADDING = "-".repeat(300);
    private static final int MEMBERS = 80;

    /**
     * A change of the members from {@code from}, inclusive, to {@code to}, exclusive. A member's score is its number.
     */
    private record Change(ServiceCall call, boolean adds, int from, int to) {}

    private record Read(ServiceCall call, List<Scored<String>> members) {}

    private final Bytes journalKey;
    private final List<Change> changes = new ArrayList<>();
    private final List<Read> reads = new ArrayList<>();
    private @Nullable Bytes setKey;

    CollectionWorkload(ServiceRun run, SplittableRandom random) {
        super(run, random);
        journalKey = Bytes.utf8(random.nextBoolean() ? "journal{a}" : "journal{e}");
    }

    private static DistributedSortedSet<String> set(ClientLayer client) {
        return client.sets.sortedSet(NAME, Codecs.utf8());
    }

    private static String member(int number) {
        return number + PADDING;
    }

    @Override
    void startCall(ClientLayer client) {
        int from = random.nextInt(MEMBERS - 20);
        switch (random.nextInt(7)) {
            case 0, 1 -> read(client);
            case 2 -> change(client, false, 0, MEMBERS);
            case 3 -> change(client, false, from, from + 1 + random.nextInt(20));
            default -> change(client, true, from, from + 15 + random.nextInt(6));
        }
    }

    private void read(ClientLayer client) {
        ServiceCall call = run.call(client, "read of the set");
        if (!client.isUpgraded()) {
            call.withoutTimeout(); // The call first waits for cluster version 3.
        }
        call.async(() -> set(client).async().range(0, MEMBERS), members -> reads.add(new Read(call, members)));
    }

    private void change(ClientLayer client, boolean adds, int from, int to) {
        int number = changes.size();
        ServiceCall call = run.call(client, "change " + number + (adds ? " adds " : " removes ") + from + ".." + to);
        if (!client.isUpgraded()) {
            call.withoutTimeout(); // The body waits for cluster version 3.
        }
        changes.add(new Change(call, adds, from, to));
        Map<String, Double> scores = new LinkedHashMap<>();
        IntStream.range(from, to).forEach(each -> scores.put(member(each), (double) each));
        call.blocking(
                () -> client.store.blocking().transact(tx -> {
                    DistributedSortedSet<String> set = set(client).in(tx);
                    if (adds) {
                        set.addAll(scores);
                    } else if (to - from == MEMBERS) {
                        set.clear();
                    } else {
                        set.removeByScore(from, to - 1);
                    }
                    tx.put(
                            journalKey,
                            Bytes.utf8(tx.get(journalKey).map(Bytes::toUtf8).orElse("") + number + " "));
                    return true;
                }),
                done -> {});
    }

    @Override
    void readFinalState(ClientLayer client) {
        setKey = set(client).storeKey();
        read(client);
    }

    @Override
    @Nullable
    String unmetCondition() {
        Bytes key = Objects.requireNonNull(setKey);
        Bytes head = run.leftovers.storedValue(key);
        return run.leftovers.ofCollectionsExcept(head == null ? 0 : Head.idOf(key, head));
    }

    @Override
    void check() {
        Bytes stored = run.leftovers.storedValue(journalKey);
        List<Change> journal = (stored == null ? "" : stored.toUtf8())
                .replace(' ', '\n')
                .lines()
                .map(number -> changes.get(Integer.parseInt(number)))
                .toList();
        for (Change change : changes) {
            long times = journal.stream().filter(change::equals).count();
            ServiceCall.Result result = change.call.result;
            if (times > (result == ServiceCall.Result.NOT_APPLIED ? 0 : 1)
                    || (times == 0 && result == ServiceCall.Result.OK)) {
                throw new Violation(PROPERTY, change.call + " took effect " + times + " times");
            }
        }
        List<List<Scored<String>>> states = replay(journal);
        for (Read read : reads) {
            // The read must include the changes that had succeeded before, and no change that began afterwards.
            int first = 0;
            int last = journal.size();
            for (int i = 0; i < journal.size(); i++) {
                ServiceCall change = journal.get(i).call;
                if (change.result == ServiceCall.Result.OK && change.ended < read.call.began) {
                    first = i + 1;
                } else if (change.began > read.call.ended) {
                    last = Math.min(last, i);
                }
            }
            if (first > last || !states.subList(first, last + 1).contains(read.members)) {
                throw new Violation(PROPERTY, read.call + " returned members that the model did not have at that time");
            }
        }
    }

    /** Returns the members of the model before the first change and after each change. */
    private static List<List<Scored<String>>> replay(List<Change> journal) {
        TreeSet<Integer> model = new TreeSet<>();
        List<List<Scored<String>>> states = new ArrayList<>();
        states.add(List.of());
        for (Change change : journal) {
            IntStream.range(change.from, change.to).boxed().forEach(change.adds ? model::add : model::remove);
            states.add(
                    model.stream().map(each -> new Scored<>(member(each), each)).toList());
        }
        return states;
    }
}
