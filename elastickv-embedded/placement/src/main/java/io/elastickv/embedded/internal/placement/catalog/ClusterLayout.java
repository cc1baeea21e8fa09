package io.elastickv.embedded.internal.placement.catalog;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.elastickv.api.KeySlot;
import io.elastickv.api.SlotRange;
import io.elastickv.embedded.internal.shared.Hashes;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * An immutable description of how the cluster was formed and of its current members.
 *
 * <p>The <em>formation</em> is the cluster's starting state: the initial members, and the shards that each of them
 * holds at first. The formation is computed from the list of initial members, the number of shards and the replication
 * factor. Members that agree on these three inputs compute the same formation. The cluster's identity is derived from
 * the formation.
 *
 * <p>Nodes may join and leave after the cluster has been formed. These membership changes are decided by the catalog,
 * the Raft group that stores the cluster's metadata. A {@link Roster} is the list of members at one revision of that
 * metadata.
 *
 * <p>A member may lose its data directory and restart with a new directory. The layout then keeps the ID of the
 * original directory, and adds a {@link DirectoryReplacement} record for the new directory. Replacement records are
 * never removed. Two nodes can therefore merge their copies of the layout by taking the union of the records.
 *
 * <p>Nodes can update their copies of the cluster layout from each other without consensus, because the layout does not
 * decide which replicas vote. Only each Raft group's own configuration decides that. For example, suppose that member A
 * loses its disk and returns with an empty data directory. Even if every copy of the layout lists the new directory, A
 * cannot vote in a group until that group has added A's new replica.
 *
 * <p>Files and messages contain the layout as text in one of three formats:
 *
 * <ul>
 *   <li>Format 1 starts with the line {@code elastickv-layout 1}. The lines {@code shards=}, {@code replication=} and
 *       {@code member=name host port nodeId} follow. The last line is {@code crc32c=} with the checksum of all
 *       preceding text as eight hexadecimal digits.
 *   <li>Format 2 is used once a member has replaced a lost data directory. The first line is {@code elastickv-layout
 *       2}. The list of members is followed by one line {@code successor=name since nodeId} for each new directory. The
 *       three fields are the member's name, the approximate time of the replacement and the new directory's ID.
 *   <li>Format 3 is used once a node has joined or left the cluster. The first line is {@code elastickv-layout 3}. This
 *       format adds the current members, before the {@code successor=} lines. First, the line {@code roster=revision}
 *       gives the revision of the cluster's metadata that lists these members. Then each member has a line
 *       {@code node=name host port nodeId since}. The field {@code since} is the member's join time, or 0 for an
 *       initial member.
 * </ul>
 */
public final class ClusterLayout {

    private static final String HEADER = "elastickv-layout 1";
    private static final String HEADER_WITH_SUCCESSIONS = "elastickv-layout 2";
    private static final String HEADER_WITH_ROSTER = "elastickv-layout 3";
    private static final Comparator<DirectoryReplacement> ORDER = Comparator.comparing(DirectoryReplacement::node)
            .thenComparingLong(DirectoryReplacement::since)
            .thenComparing(DirectoryReplacement::nodeId);

    /**
     * The nodes that store data, as of one revision of the catalog.
     *
     * @param revision the catalog revision from which the list was taken
     * @param members the nodes, ordered by name
     */
    public record Roster(long revision, List<Member> members) {

        /** Sorts the members by name. */
        public Roster {
            members =
                    members.stream().sorted(Comparator.comparing(Member::name)).toList();
        }
    }

    private final List<Member> members;
    private final @Nullable Roster roster;
    private final List<DirectoryReplacement> replacements;
    private final Map<String, Member> byName = new HashMap<>();
    private final int shards;
    private final int replicationFactor;
    private final byte[] clusterId;

    /**
     * Creates the layout of a newly formed cluster.
     *
     * @param shards the number of shards, from 1 to 16384
     * @param replicationFactor the number of replicas of each shard, provided that there are enough members
     * @throws IllegalArgumentException if there are no members, two members have the same name, or a number is out of
     *     range
     */
    public ClusterLayout(List<Member> members, int shards, int replicationFactor) {
        this(members, shards, replicationFactor, null, List.of());
    }

    private ClusterLayout(
            List<Member> members,
            int shards,
            int replicationFactor,
            @Nullable Roster roster,
            List<DirectoryReplacement> replacements) {
        if (members.isEmpty()) {
            throw new IllegalArgumentException("a cluster needs at least one member");
        }
        if (shards < 1 || shards > KeySlot.COUNT) {
            throw new IllegalArgumentException("shards = " + shards + ": must be within 1-" + KeySlot.COUNT);
        }
        if (replicationFactor < 1) {
            throw new IllegalArgumentException("replicationFactor = " + replicationFactor + ": must be at least 1");
        }
        List<Member> sorted = new ArrayList<>(members);
        sorted.sort(Comparator.comparing(Member::name));
        for (int i = 1; i < sorted.size(); i++) {
            if (sorted.get(i).name().equals(sorted.get(i - 1).name())) {
                throw new IllegalArgumentException("two members are named "
                        + sorted.get(i).name() + ": " + sorted.get(i - 1).address() + " and "
                        + sorted.get(i).address());
            }
        }
        this.members = List.copyOf(sorted);
        this.shards = shards;
        this.replicationFactor = replicationFactor;
        this.roster = roster;
        members().forEach(member -> byName.putIfAbsent(member.name(), member));
        List<DirectoryReplacement> ordered = new ArrayList<>(replacements);
        ordered.sort(ORDER);
        this.replacements = List.copyOf(ordered);
        this.clusterId = digest(formation());
    }

    /**
     * Returns the nodes that store data, ordered by name. If no node has ever joined or left the cluster, the result is
     * the initial members. Otherwise, the result is the members in {@link #roster()}.
     */
    public List<Member> members() {
        return roster == null ? members : roster.members;
    }

    /** Returns the members with which the cluster was formed, ordered by name. */
    public List<Member> initialMembers() {
        return members;
    }

    /** Returns the initial member with the given name, or null if there is none. */
    public @Nullable Member initialMember(String name) {
        return members.stream()
                .filter(member -> member.name().equals(name))
                .findFirst()
                .orElse(null);
    }

    /** Returns the latest known list of members, or null if no node has joined or left since the cluster was formed. */
    public @Nullable Roster roster() {
        return roster;
    }

    /** Returns the current member with the given name, if there is one. */
    public Optional<Member> member(String name) {
        return Optional.ofNullable(byName.get(name));
    }

    /**
     * Returns a layout with the given list of members. This layout is returned unchanged in three cases:
     *
     * <ul>
     *   <li>The given list is null.
     *   <li>The given list is not newer than the current list.
     *   <li>The given list has the same members as the current list.
     * </ul>
     */
    public ClusterLayout with(@Nullable Roster other) {
        if (other == null || (roster != null && other.revision <= roster.revision) || other.members.equals(members())) {
            return this;
        }
        return new ClusterLayout(members, shards, replicationFactor, other, replacements);
    }

    /**
     * Returns whether the other layout's list of members comes from a later catalog revision than this layout's list.
     */
    public boolean isOlderThan(ClusterLayout other) {
        return other.roster != null && (roster == null || roster.revision < other.roster.revision);
    }

    /**
     * Returns the records of new data directories that have replaced lost ones, ordered by node and then from oldest to
     * newest.
     */
    public List<DirectoryReplacement> replacements() {
        return replacements;
    }

    /** Returns the identity of the current data directory of {@code node}, or null if the node is not a member. */
    public @Nullable String nodeIdOf(String node) {
        Member member = member(node).orElse(null);
        String current = member == null ? null : member.nodeId();
        for (DirectoryReplacement replacement : replacements) {
            // Ignore a data directory replacement that was recorded before this member joined. That record belongs to a
            // former member with the same name.
            if (member != null && replacement.node().equals(node) && replacement.since() > member.since()) {
                current = replacement.nodeId();
            }
        }
        return current;
    }

    /** Returns whether {@code nodeId} identifies the current or a former data directory of {@code node}. */
    public boolean knows(String node, String nodeId) {
        Predicate<Member> matches =
                member -> member.name().equals(node) && member.nodeId().equals(nodeId);
        return members.stream().anyMatch(matches)
                || members().stream().anyMatch(matches)
                || replacements.stream()
                        .anyMatch(replacement -> replacement.node().equals(node)
                                && replacement.nodeId().equals(nodeId));
    }

    /**
     * Returns a layout in which the data directory with the identity {@code nodeId} replaces the current data directory
     * of {@code node}.
     *
     * @param millis the current time, in milliseconds since 1970
     * @throws IllegalArgumentException if the node is not a member. Also thrown if the new directory has the same
     *     {@link ReplicaKey} as any directory that the node has had, including its current directory.
     */
    public ClusterLayout succeeded(String node, String nodeId, long millis) {
        Member member =
                member(node).orElseThrow(() -> new IllegalArgumentException("the cluster has no member named " + node));
        long since = Math.max(millis, member.since() + 1);
        List<DirectoryReplacement> more = new ArrayList<>(replacements);
        String key = ReplicaKey.directoryOf(nodeId);
        boolean taken = key.equals(ReplicaKey.directoryOf(member.nodeId()));
        for (DirectoryReplacement replacement : replacements) {
            if (replacement.node().equals(node)) {
                since = Math.max(since, replacement.since() + 1);
                taken |= key.equals(ReplicaKey.directoryOf(replacement.nodeId()));
            }
        }
        if (taken) {
            throw new IllegalArgumentException(
                    "node " + node + " has already used a data directory with the identity " + key);
        }
        more.add(new DirectoryReplacement(node, since, nodeId));
        return new ClusterLayout(members, shards, replicationFactor, roster, more);
    }

    /**
     * Returns a layout that also contains the given records of replaced data directories. A record is used only if its
     * node is a current member or an initial member. If no record is new, the result is this layout.
     */
    public ClusterLayout merged(List<DirectoryReplacement> others) {
        Map<String, DirectoryReplacement> all = new LinkedHashMap<>();
        for (DirectoryReplacement one : replacements) {
            all.put(one.node() + ' ' + one.nodeId(), one);
        }
        for (DirectoryReplacement one : others) {
            if (member(one.node()).isPresent() || initialMember(one.node()) != null) {
                all.merge(one.node() + ' ' + one.nodeId(), one, (a, b) -> a.since() >= b.since() ? a : b);
            }
        }
        ClusterLayout merged = new ClusterLayout(members, shards, replicationFactor, roster, List.copyOf(all.values()));
        return merged.replacements.equals(replacements) ? this : merged;
    }

    /** Returns the number of shards with which the cluster was formed. */
    public int shards() {
        return shards;
    }

    /** Returns the replication factor with which the cluster was formed. */
    public int replicationFactor() {
        return replicationFactor;
    }

    /** Returns the cluster's identity as 16 bytes. */
    public byte[] clusterId() {
        return clusterId.clone();
    }

    /** Returns the cluster's identity as 32 hexadecimal digits. */
    public String clusterIdText() {
        return HexFormat.of().formatHex(clusterId);
    }

    /**
     * Returns the initial placement of the shards. The shards own slot ranges of equal size.
     *
     * <p>Shard {@code i} has its first replica on the member at index {@code i} of the sorted member list. Further
     * replicas are on the following members, wrapping around at the end of the list. A shard's first replica is its
     * preferred leader, so the preferred leaders are spread evenly.
     */
    public List<ShardPlacement> placements() {
        int copies = Math.min(replicationFactor, members.size());
        List<ShardPlacement> placements = new ArrayList<>(shards);
        for (int shard = 0; shard < shards; shard++) {
            int first = (int) ((long) shard * KeySlot.COUNT / shards);
            int last = (int) ((long) (shard + 1) * KeySlot.COUNT / shards) - 1;
            List<String> replicas = new ArrayList<>(copies);
            for (int i = 0; i < copies; i++) {
                replicas.add(members.get((shard + i) % members.size()).name());
            }
            placements.add(new ShardPlacement(shard, 1, List.of(new SlotRange(first, last)), List.copyOf(replicas)));
        }
        return placements;
    }

    /** Returns the initial placement of the shards and of the catalog. */
    public List<ShardPlacement> groups() {
        List<ShardPlacement> groups = new ArrayList<>(placements());
        groups.add(Catalog.placement(this));
        return groups;
    }

    /** Returns the text form of this layout, including the checksum. */
    public String toText() {
        String body = body();
        return body + "crc32c=" + crc(body) + "\n";
    }

    private String body() {
        if (replacements.isEmpty() && roster == null) {
            return formation();
        }
        StringBuilder text = new StringBuilder(roster == null ? HEADER_WITH_SUCCESSIONS : HEADER_WITH_ROSTER);
        text.append(formation(), HEADER.length(), formation().length());
        if (roster != null) {
            text.append(line("roster", roster.revision));
            for (Member member : roster.members) {
                text.append(line("node", member.name(), member.host(), member.port(), member.nodeId(), member.since()));
            }
        }
        for (DirectoryReplacement replacement : replacements) {
            text.append(line("successor", replacement.node(), replacement.since(), replacement.nodeId()));
        }
        return text.toString();
    }

    /**
     * Returns the text that describes how the cluster was formed. The cluster's identity is computed from this text. As
     * long as no node has joined, left or lost its data directory, {@link #toText()} returns this text followed by a
     * checksum.
     */
    private String formation() {
        StringBuilder text = new StringBuilder(HEADER).append('\n');
        text.append(line("shards", shards));
        text.append(line("replication", replicationFactor));
        for (Member member : members) {
            text.append(line("member", member.name(), member.host(), member.port(), member.nodeId()));
        }
        return text.toString();
    }

    private static String line(String name, Object... fields) {
        return Arrays.stream(fields).map(String::valueOf).collect(Collectors.joining(" ", name + "=", "\n"));
    }

    /**
     * Parses the output of {@link #toText()}.
     *
     * @throws IllegalArgumentException if the text is corrupt or has an unsupported format version; the message names
     *     the cause
     */
    public static ClusterLayout ofText(String text) {
        int end = text.lastIndexOf("crc32c=");
        if (!text.startsWith("elastickv-layout ") || end < 0) {
            throw new IllegalArgumentException("the text is not a cluster layout");
        }
        String body = text.substring(0, end);
        List<String> lines = body.lines().toList();
        if (!List.of(HEADER, HEADER_WITH_SUCCESSIONS, HEADER_WITH_ROSTER).contains(lines.get(0))) {
            throw new IllegalArgumentException(
                    "the cluster layout has the format '" + lines.get(0) + "', but this library reads only '"
                            + HEADER + "', '" + HEADER_WITH_SUCCESSIONS + "' and '" + HEADER_WITH_ROSTER
                            + "'; use the version of the library that wrote the layout");
        }
        if (!text.substring(end).strip().equals("crc32c=" + crc(body))) {
            throw new IllegalArgumentException("the cluster layout is damaged: its checksum does not match");
        }
        int shards = 0;
        int replication = 0;
        long revision = -1;
        List<Member> members = new ArrayList<>();
        List<Member> nodes = new ArrayList<>();
        List<DirectoryReplacement> replacements = new ArrayList<>();
        for (String line : lines.subList(1, lines.size())) {
            String[] fields = line.substring(line.indexOf('=') + 1).split(" ", -1);
            switch (line.substring(0, Math.max(0, line.indexOf('=')))) {
                case "shards" -> shards = Integer.parseInt(fields[0]);
                case "replication" -> replication = Integer.parseInt(fields[0]);
                case "roster" -> revision = Long.parseLong(fields[0]);
                case "member" -> {
                    checkFields("a member", fields, 4);
                    members.add(new Member(fields[0], fields[1], Integer.parseInt(fields[2]), fields[3]));
                }
                case "node" -> {
                    checkFields("a node", fields, 5);
                    nodes.add(new Member(
                            fields[0], fields[1], Integer.parseInt(fields[2]), fields[3], Long.parseLong(fields[4])));
                }
                case "successor" -> {
                    checkFields("a successor", fields, 3);
                    replacements.add(new DirectoryReplacement(fields[0], Long.parseLong(fields[1]), fields[2]));
                }
                default -> throw new IllegalArgumentException("the cluster layout has an unknown line");
            }
        }
        Roster roster = revision < 0 ? null : new Roster(revision, nodes);
        return new ClusterLayout(members, shards, replication, roster, replacements);
    }

    private static void checkFields(String what, String[] fields, int count) {
        if (fields.length != count) {
            throw new IllegalArgumentException(
                    "the cluster layout has " + what + " line with " + fields.length + " fields instead of " + count);
        }
    }

    private static String crc(String text) {
        return HexFormat.of().toHexDigits(Hashes.crc32c(text.getBytes(UTF_8)));
    }

    private static byte[] digest(String text) {
        byte[] hash = Hashes.sha256().digest(text.getBytes(UTF_8));
        return Arrays.copyOf(hash, 16);
    }
}
