package io.elastickv.embedded.internal.member;

import io.elastickv.api.Bytes;
import io.elastickv.api.ClusterMember;
import io.elastickv.api.Members.Event;
import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.codec.Writable;
import io.elastickv.embedded.internal.shared.HiddenKeys;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The stored list of members, with its latest changes. Immutable.
 *
 * @param stamp identifies this state. The stamp is random, because a counter would repeat itself after a restore.
 * @param members the members, oldest first
 */
record MemberTable(long stamp, List<ClusterMember> members, List<Change> history) implements Writable {
    static final int SLOT = 0;
    static final MemberTable EMPTY = new MemberTable(0, List.of(), List.of());

    private static final int VERSION = 1;
    private static final int MAX_CHANGES = 256;
    private static final int MAX_HISTORY_BYTES = 256 << 10;
    private static final List<Event.Kind> KINDS = List.of(Event.Kind.JOINED, Event.Kind.UPDATED, Event.Kind.LEFT);

    /** A change of the table that had the stamp {@code before}. */
    record Change(long before, Event.Kind kind, ClusterMember member) implements Writable {
        @Override
        public void writeTo(ByteWriter out) {
            writeMember(out.putLong(before).putByte(KINDS.indexOf(kind)), member);
        }

        List<ClusterMember> applyTo(List<ClusterMember> members) {
            List<ClusterMember> changed = new ArrayList<>(members);
            switch (kind) {
                case JOINED -> changed.add(member);
                case UPDATED -> changed.replaceAll(old -> old.equals(member) ? member : old);
                case LEFT -> changed.remove(member);
            }
            return List.copyOf(changed);
        }
    }

    static Bytes key() {
        return HiddenKeys.of(HiddenKeys.MEMBERS, SLOT, new byte[0]);
    }

    @Nullable
    ClusterMember named(String name) {
        return members.stream()
                .filter(member -> member.name().equals(name))
                .findAny()
                .orElse(null);
    }

    Optional<ClusterMember> lastKnown(String name) {
        return Stream.concat(history.stream().map(Change::member), members.stream())
                .filter(member -> member.name().equals(name))
                .reduce((earlier, later) -> later);
    }

    /** Returns whether the history shows that the member was removed. */
    boolean hasLeft(ClusterMember member) {
        return !members.contains(member) && history.stream().anyMatch(change -> change.member.equals(member));
    }

    /** Returns the table that has the given members, which is this table if nothing differs. */
    MemberTable with(List<ClusterMember> wanted, long newStamp) {
        List<Change> changes = new ArrayList<>(history);
        if (!changes.addAll(changesTo(wanted))) {
            return this;
        }
        int bytes = changes.stream().mapToInt(ByteWriter::sizeOf).sum();
        while (changes.size() > MAX_CHANGES || bytes > MAX_HISTORY_BYTES) {
            // The changes of one write can only be replayed together.
            long oldest = changes.get(0).before;
            while (!changes.isEmpty() && changes.get(0).before == oldest) {
                bytes -= ByteWriter.sizeOf(changes.remove(0));
            }
        }
        return new MemberTable(newStamp, List.copyOf(wanted), List.copyOf(changes));
    }

    /** Returns the events that lead from another table to this one, from the history if possible. */
    List<Event> eventsSince(MemberTable seen) {
        List<Change> recorded = history.stream()
                .dropWhile(change -> change.before != seen.stamp)
                .toList();
        List<Event> events = new ArrayList<>();
        List<ClusterMember> list = seen.members;
        for (Change change : recorded.isEmpty() || seen.equals(EMPTY) ? seen.changesTo(members) : recorded) {
            list = change.applyTo(list);
            events.add(new Event(change.kind, change.member, list));
        }
        return events;
    }

    private List<Change> changesTo(List<ClusterMember> wanted) {
        List<Change> changes = new ArrayList<>();
        int kept = 0;
        for (ClusterMember old : members) {
            if (kept == wanted.size() || !old.equals(wanted.get(kept))) {
                changes.add(new Change(stamp, Event.Kind.LEFT, old));
                continue;
            }
            ClusterMember now = wanted.get(kept++);
            if (!now.attributes().equals(old.attributes())) {
                changes.add(new Change(stamp, Event.Kind.UPDATED, now));
            }
        }
        wanted.stream().skip(kept).forEach(added -> changes.add(new Change(stamp, Event.Kind.JOINED, added)));
        return changes;
    }

    @Override
    public void writeTo(ByteWriter out) {
        out.putByte(VERSION).putLong(stamp);
        out.putVarint(members.size()).putEach(members, member -> writeMember(out, member));
        out.putVarint(history.size()).putEach(history, out::put);
    }

    static MemberTable read(ByteReader in) {
        return new MemberTable(
                in.expectVersion(VERSION).getLong(),
                List.copyOf(in.getList(in.getCount(5), () -> readMember(in))),
                in.getList(in.getCount(14), () -> new Change(in.getLong(), in.getOneOf(KINDS), readMember(in))));
    }

    static void writeMember(ByteWriter out, ClusterMember member) {
        out.putText(member.name()).putText(member.id()).putPairs(member.attributes());
    }

    static ClusterMember readMember(ByteReader in) {
        return new ClusterMember(in.getText(), in.getText(), in.getPairs());
    }
}
