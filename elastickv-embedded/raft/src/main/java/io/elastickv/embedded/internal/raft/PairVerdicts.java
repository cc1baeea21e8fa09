package io.elastickv.embedded.internal.raft;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.elastickv.embedded.internal.raft.core.model.Pair;
import java.net.URLDecoder;
import java.net.URLEncoder;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The verdicts that decide which of a group's two voters may continue without the other (ADR 0082). The meeting place
 * stores one instance, which the nodes replace by compare-and-set. Only the newest verdict of each group is kept.
 * Instances are immutable.
 *
 * <p>Each verdict is stored as one line. The fields are separated by spaces, and the member IDs are URL-encoded:
 *
 * <pre>
 * group version (steady|changing) winner loser [learner...]
 * </pre>
 *
 * <p>Verdicts are never dropped, because that would let the loser win. Even after a merge of its group, the loser may
 * be cut off and still have its replica.
 *
 * @param byGroup the pair of each group, as the winner described it, in ascending order of the groups
 */
public record PairVerdicts(Map<Long, Pair> byGroup) {

    /** The state in which no verdict has been claimed. */
    public static final PairVerdicts NONE = new PairVerdicts(new TreeMap<>());

    /**
     * The difference by which the two voters can disagree about the version of their pair. One voter may know that a
     * change of the learners is committed while the other does not, and a restart can make a voter forget it. A claim
     * that is further ahead proves that the earlier winner has left the pair of its verdict behind.
     */
    private static final int VERSION_LAG = 1;

    private static final String STEADY = "steady";
    private static final String CHANGING = "changing";
    private static final int FIRST_MEMBER_FIELD = 3;

    public PairVerdicts {
        byGroup = Collections.unmodifiableMap(new TreeMap<>(byGroup));
    }

    /**
     * Claims the verdict for {@code pair.self()}. The claimer has won only once the result is stored.
     *
     * @return the verdicts to store, which equal these verdicts if the claimer already {@linkplain #holds holds} the
     *     verdict. Returns null if the claimer has lost this pair, or if a later pair has a verdict.
     */
    public @Nullable PairVerdicts claim(long group, Pair pair) {
        if (holds(group, pair)) {
            return this;
        }
        Pair won = byGroup.get(group);
        long version = pair.version();
        if (won != null) {
            boolean allowed = won.self().equals(pair.self())
                    ? version >= won.version() - VERSION_LAG
                    : version > won.version() + VERSION_LAG;
            if (!allowed) {
                return null;
            }
            version = Math.max(version, won.version());
        }
        SortedMap<Long, Pair> next = new TreeMap<>(byGroup);
        next.put(group, new Pair(version, pair.self(), pair.partner(), pair.members(), pair.changing()));
        return new PairVerdicts(next);
    }

    /**
     * Returns whether {@code pair.self()} has won the verdict for this pair.
     *
     * <p>Before it claims a pair that is not changing, the caller checks that all members follow the two-voter rule.
     * Such a pair is therefore held only if the stored claim was subject to that check for all present members.
     */
    public boolean holds(long group, Pair pair) {
        Pair won = byGroup.get(group);
        return won != null
                && won.self().equals(pair.self())
                && won.partner().equals(pair.partner())
                && pair.version() <= won.version()
                && pair.version() >= won.version() - VERSION_LAG
                && (pair.changing() || (!won.changing() && won.members().containsAll(pair.members())));
    }

    /**
     * Adds the verdicts that were stored earlier, unless they have since been replaced by the rules of {@link #claim}.
     * The result differs from these verdicts only if the meeting place has lost a write.
     */
    public PairVerdicts withEarlier(PairVerdicts earlier) {
        SortedMap<Long, Pair> next = new TreeMap<>(earlier.byGroup);
        byGroup.forEach((group, won) -> next.merge(group, won, (old, own) -> mayReplace(own, old) ? own : old));
        return new PairVerdicts(next);
    }

    /** Returns the members that have won a pair here which their partner had already won in {@code earlier}. */
    public List<String> secondWinners(PairVerdicts earlier) {
        List<String> second = new ArrayList<>();
        byGroup.forEach((group, won) -> {
            Pair first = earlier.byGroup.get(group);
            if (first != null && !mayReplace(won, first) && !mayReplace(first, won)) {
                second.add(won.self());
            }
        });
        return second;
    }

    private static boolean mayReplace(Pair later, Pair earlier) {
        return later.self().equals(earlier.self())
                ? later.version() >= earlier.version()
                : later.version() > earlier.version() + VERSION_LAG;
    }

    /** Returns one line of printable ASCII characters for each verdict, in the order of the groups. */
    public List<String> lines() {
        List<String> lines = new ArrayList<>();
        byGroup.forEach((group, won) -> {
            List<String> fields = new ArrayList<>(
                    List.of(group.toString(), Long.toString(won.version()), won.changing() ? CHANGING : STEADY));
            fields.add(URLEncoder.encode(won.self(), UTF_8));
            fields.add(URLEncoder.encode(won.partner(), UTF_8));
            won.members().stream()
                    .filter(member -> !member.equals(won.self()) && !member.equals(won.partner()))
                    .sorted()
                    .forEach(member -> fields.add(URLEncoder.encode(member, UTF_8)));
            lines.add(String.join(" ", fields));
        });
        return lines;
    }

    /**
     * Parses the result of {@link #lines()}.
     *
     * @throws IllegalArgumentException if a line is not a verdict, or a group has two verdicts
     */
    public static PairVerdicts parse(List<String> lines) {
        SortedMap<Long, Pair> winners = new TreeMap<>();
        for (String line : lines) {
            try {
                String[] fields = line.split(" ", -1);
                Pair won = parsePair(fields);
                if (winners.put(Long.parseLong(fields[0]), won) != null) {
                    throw new IllegalArgumentException("the group has another verdict");
                }
            } catch (IllegalArgumentException e) {
                throw new IllegalArgumentException("the verdict \"" + line + "\" is invalid: " + e.getMessage(), e);
            }
        }
        return new PairVerdicts(winners);
    }

    private static Pair parsePair(String[] fields) {
        if (fields.length < FIRST_MEMBER_FIELD + 2 || !Set.of(STEADY, CHANGING).contains(fields[2])) {
            throw new IllegalArgumentException(
                    "expected a group, a version, \"steady\" or \"changing\", a winner and a loser");
        }
        List<String> members = new ArrayList<>();
        for (int i = FIRST_MEMBER_FIELD; i < fields.length; i++) {
            if (fields[i].isEmpty()) {
                throw new IllegalArgumentException("a member ID is empty");
            }
            members.add(URLDecoder.decode(fields[i], UTF_8));
        }
        return new Pair(
                Long.parseLong(fields[1]),
                members.get(0),
                members.get(1),
                new HashSet<>(members),
                fields[2].equals(CHANGING));
    }

    @Override
    public String toString() {
        return lines().toString();
    }
}
