package io.elastickv.embedded.internal.lifecycle.disposable;

import io.elastickv.embedded.internal.common.ClusterVersion;
import io.elastickv.embedded.internal.lifecycle.disposable.PendingSave.Kind;
import io.elastickv.embedded.internal.placement.catalog.ReplicaKey;
import io.elastickv.embedded.internal.raft.PairVerdicts;
import io.elastickv.embedded.internal.replicas.directory.CheckedText;
import io.elastickv.embedded.internal.replicas.replica.Rebuild;
import io.elastickv.embedded.internal.shared.ClusterFeature;
import io.elastickv.embedded.internal.transport.PeerAddress;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The record in the meeting place that describes a cluster. The format is in docs/formats/cluster-record.md. Only the
 * function that is passed to {@link RecordStore#update} may change an instance.
 */
final class ClusterRecord {

    /** Release 0.3.0 rejects unknown fields, so the progress of a roll call is stored as one of its answers. */
    private static final String WATCHED = "watched:";

    private static final String KIND = "elastickv-cluster";
    private static final String HEADER = KIND + " 1";

    /**
     * The start of the header from cluster version 5 on. Release 0.3.0 quotes the header when it refuses the record.
     */
    private static final String LATER_HEADER = KIND + " 2, which needs release ";

    private static final Pattern NEEDED_RELEASE =
            Pattern.compile(KIND + " \\d+, which needs release (.* \\(cluster version (\\d{1,4})\\))");
    private static final int MAX_FORMER_CLUSTERS = 32;

    /** The state of the cluster. */
    enum State {
        /** No cluster has served requests yet. */
        NEW,
        RUNNING,
        /** The last cluster has ended, and the next cluster continues from a backup. */
        STOPPED
    }

    /**
     * A running or recently crashed node.
     *
     * @param id the ID of the node's data directory
     * @param arbitrated whether the directory follows the rule for two voters (ADR 0082)
     * @param member whether the node has entered a cluster, and may therefore serve requests
     */
    record Instance(String id, String name, String address, boolean arbitrated, boolean member) {

        /** Returns the digits of the ID that member IDs contain. */
        String directory() {
            return ReplicaKey.directoryOf(id);
        }

        Instance asMember(boolean entered) {
            return new Instance(id, name, address, arbitrated, entered);
        }
    }

    /** A complete backup, which is stored as the stream {@code name}. The time is 0 if it is unknown. */
    record Backup(String name, long takenMillis) {
        String describe() {
            return takenMillis == 0 ? name : "the backup of " + Instant.ofEpochMilli(takenMillis);
        }
    }

    long revision;
    State state = State.NEW;

    /** The ID of the running cluster, or empty. */
    String cluster = "";

    /** The instance that is founding the next cluster, or empty. */
    String founder = "";

    /** The clusters that have ended or were never completed, with the oldest first. */
    final List<String> former = new ArrayList<>();

    /** The latest time that any instance has recorded. The versions of a restored cluster start above this time. */
    long highMillis;

    final Map<String, Instance> instances = new LinkedHashMap<>();
    PairVerdicts verdicts = PairVerdicts.NONE;

    /** The backups, with the oldest first. */
    final List<Backup> backups = new ArrayList<>();

    PendingSave pending = PendingSave.NONE;

    /**
     * Whether the cluster has stopped, and the shipped log or else the newest backup contains all its acknowledged
     * writes.
     */
    boolean complete;

    /** The number of the open roll call, or 0. */
    long rollCall;

    /** The instances that have answered the roll call. */
    final Set<String> answered = new TreeSet<>();

    /** For how long the roll call has at least been open, as measured by the instances that have watched it. */
    long watchedSeconds;

    /** Whether an operator has accepted the loss that is pending. */
    boolean accepted;

    /**
     * The names of the members without which the survivors must continue. Also contains each member's directory ID at
     * the time of that decision, as {@code name@directory}.
     */
    final Set<String> lost = new TreeSet<>();

    /** The cluster version that the data in the meeting place needs. The first format stands for version 4. */
    int version = ClusterVersion.FOURTH;

    /** Whether the shipped log has had a base, so that the backups are outdated. */
    boolean logged;

    /** How often the cluster has continued without some of its instances. */
    long losses;

    /** The number of those {@link #losses} after which the shipped log proved that no write was missing. */
    long takeovers;

    /** Whether a group in the shipped log may still lack a leader, after a dismissal or a partial restore. */
    boolean recovering;
    /** Whether a group cannot be rebuilt until a loss is accepted. */
    boolean lossPending;
    /** The first digits of the directories that the present recovery has dismissed. */
    final Set<String> dismissed = new TreeSet<>();
    /** The newest decision for each group. A decision is never deleted, because it voids older surveys and claims. */
    final Map<Integer, Rebuild> rebuilds = new TreeMap<>();
    /** The groups whose state could not be read from the shipped log. */
    final Set<Integer> unreadable = new TreeSet<>();
    /** The hour since 1970 in which each zone last had an instance. */
    final Map<String, Long> zones = new TreeMap<>();

    String lastLoss = "";
    String secret = "";

    boolean isRunning(String clusterId) {
        return state == State.RUNNING && cluster.equals(clusterId);
    }

    /** Returns whether a member has begun to ship the last batch, or to write the final backup. */
    boolean isSealed() {
        return pending.seals();
    }

    boolean isRebuilt() {
        return pending.kind() == Kind.REBUILT;
    }

    boolean isBackupDue() {
        return pending.kind() == Kind.BACKUP_DUE || isRebuilt();
    }

    /** Returns whether old clusters may have been dropped from {@link #former}. */
    boolean isFormerFull() {
        return former.size() >= MAX_FORMER_CLUSTERS;
    }

    /** Takes over the running cluster of another record, except for the backups, and asks for a new backup. */
    void reinstate(ClusterRecord known) {
        former.clear();
        former.addAll(known.former);
        start(known.cluster);
        revision = Math.max(revision, known.revision);
        highMillis = Math.max(highMillis, known.highMillis);
        instances.clear();
        instances.putAll(known.instances);
        verdicts = known.verdicts;
        pending = new PendingSave(Kind.BACKUP_DUE, Long.toString(revision), known.isSealed());
        lost.addAll(known.lost);
        recovering = known.recovering;
        dismissed.addAll(known.dismissed);
        rebuilds.putAll(known.rebuilds);
        zones.putAll(known.zones);
        losses = known.losses;
        takeovers = known.takeovers;
        version = Math.max(version, known.version);
        logged = known.logged;
        lastLoss = known.lastLoss;
        secret = known.secret;
    }

    List<Instance> members() {
        return instances.values().stream().filter(Instance::member).toList();
    }

    void unlist(String id) {
        instances.remove(id);
        answered.remove(id);
        if (founder.equals(id)) {
            founder = "";
        }
    }

    void openRollCall() {
        closeRollCall();
        rollCall = revision + 1;
    }

    void closeRollCall() {
        rollCall = 0;
        answered.clear();
        watchedSeconds = 0;
    }

    void addFormer(String clusterId) {
        former.remove(clusterId);
        former.add(clusterId);
        if (former.size() > MAX_FORMER_CLUSTERS) {
            former.remove(0);
        }
    }

    /** Marks a cluster as running, and discards what concerned its predecessor. */
    void start(String clusterId) {
        state = State.RUNNING;
        cluster = clusterId;
        former.remove(clusterId);
        founder = "";
        complete = false;
        accepted = false;
        verdicts = PairVerdicts.NONE;
        lost.clear();
        lossPending = false;
        dismissed.clear();
        rebuilds.clear();
        unreadable.clear();
        closeRollCall();
    }

    /** Marks the running cluster as ended. */
    void stop(boolean backupIsComplete) {
        addFormer(cluster);
        state = State.STOPPED;
        cluster = "";
        pending = PendingSave.NONE;
        complete = backupIsComplete;
        recovering = false;
    }

    /** Returns the number of losses in which acknowledged writes may have been lost. */
    long acceptedLosses() {
        return losses - takeovers;
    }

    /** Like {@link #recordLoss}, for instances whose writes are all in the shipped log. */
    void recordTakeover() {
        recordLoss(lastLoss);
        takeovers++;
    }

    /** Returns whether single groups are rebuilt. A recovery that an earlier version has begun must end first. */
    boolean rebuildsGroups() {
        return ClusterFeature.GROUP_RECOVERY.isIn(version) && lost.isEmpty();
    }

    boolean allowsLog() {
        return ClusterFeature.SHIPPED_LOG.isIn(version);
    }

    void recordLoss(String description) {
        losses++;
        lastLoss = description;
        // A lost instance must not complete its upload, and an abandoned final backup must not block the survivors.
        pending = PendingSave.NONE;
        accepted = false;
        closeRollCall();
    }

    /** Returns the rules of every record that this record breaks. */
    List<String> brokenRules() {
        boolean running = state == State.RUNNING;
        Map<String, Boolean> rules = new LinkedHashMap<>();
        rules.put("exactly a running cluster has an ID", running != cluster.isEmpty());
        rules.put("a running cluster is not a former cluster", !running || !former.contains(cluster));
        rules.put("nobody founds a cluster beside a running one", !running || founder.isEmpty());
        rules.put("the saved data of a running cluster is not complete", !running || !complete);
        rules.put("a roll call can detect the founder's crash", founder.isEmpty() || instances.containsKey(founder));
        rules.put("only an open roll call has answers", rollCall != 0 || (answered.isEmpty() && watchedSeconds == 0));
        rules.put("each takeover counts as a loss", takeovers <= losses);
        rules.values().removeIf(holds -> holds);
        return new ArrayList<>(rules.keySet());
    }

    /** Returns the lines after the revision. Two records mean the same if these lines are equal. */
    List<String> content() {
        List<String> lines = new ArrayList<>();
        lines.add("state=" + state);
        lines.add("cluster=" + cluster);
        lines.add("founder=" + founder);
        former.forEach(id -> lines.add("former=" + id));
        lines.add("high=" + highMillis);
        for (Instance one : instances.values()) {
            String flags = one.arbitrated + " " + one.member;
            lines.add("instance=" + String.join(" ", one.id, one.name, one.address, flags));
        }
        verdicts.lines().forEach(line -> lines.add("verdict=" + line));
        backups.forEach(one -> lines.add("backup=" + one.name + " " + one.takenMillis));
        lines.add("upload=" + pending.text());
        lines.add("complete=" + complete);
        lines.add("rollCall=" + rollCall);
        answered.forEach(id -> lines.add("answered=" + id));
        if (watchedSeconds > 0) {
            lines.add("answered=" + WATCHED + watchedSeconds);
        }
        lines.add("accepted=" + accepted);
        lost.forEach(name -> lines.add("lost=" + name));
        lines.add("losses=" + losses);
        lines.add("lastLoss=" + lastLoss);
        lines.add("secret=" + secret);
        if (allowsLog()) {
            lines.addAll(List.of("version=" + version, "logged=" + logged, "takeovers=" + takeovers));
        }
        if (recovering || lossPending) {
            lines.add("recovery=" + recovering + " " + lossPending);
        }
        dismissed.forEach(directory -> lines.add("dismissed=" + directory));
        for (Rebuild one : rebuilds.values()) {
            lines.add("rebuild=" + one.group() + " " + one.version() + " " + one.term() + " " + one.host() + " "
                    + one.fromLog() + " " + one.lossy());
        }
        unreadable.forEach(group -> lines.add("unreadable=" + group));
        zones.forEach((zone, hour) -> lines.add("zone=" + zone + " " + hour));
        return lines;
    }

    /** Returns the text to store. {@code writer} makes the text differ from that of any concurrent writer. */
    String toText(String writer) {
        String header = allowsLog() ? LATER_HEADER + ClusterVersion.describe(version) : HEADER;
        StringBuilder body = new StringBuilder(header + "\nrevision=" + revision + "\nwriter=" + writer + "\n");
        content().forEach(line -> body.append(line.replaceAll("[^ -~]", "?")).append('\n'));
        return CheckedText.seal(body.toString());
    }

    /**
     * Parses a record.
     *
     * @throws IOException if the text is damaged or has a later format
     */
    static ClusterRecord parse(String text) throws IOException {
        String body = bodyOf(text);
        if (!body.startsWith(KIND + " ") || !isIntact(text)) {
            throw new IOException(
                    "the cluster's record is damaged; restore the record from a copy of the meeting place");
        }
        List<String> lines = body.lines().toList();
        Matcher needed = NEEDED_RELEASE.matcher(lines.get(0));
        if (needed.matches() && Integer.parseInt(needed.group(2)) > ClusterVersion.CURRENT) {
            throw new NewerClusterException(needed.group(1));
        }
        if (!lines.get(0).equals(HEADER) && !lines.get(0).startsWith(LATER_HEADER)) {
            throw new IOException("the cluster's record has the format '" + lines.get(0)
                    + "'; use the version of the library that wrote it, or a newer one");
        }
        ClusterRecord record = new ClusterRecord();
        List<String> verdicts = new ArrayList<>();
        try {
            for (String line : lines.subList(1, lines.size())) {
                int equals = line.indexOf('=');
                record.set(line.substring(0, equals), line.substring(equals + 1), verdicts);
            }
            record.verdicts = PairVerdicts.parse(verdicts);
        } catch (IllegalArgumentException | IndexOutOfBoundsException e) {
            throw new IOException("the cluster's record has an invalid line: " + e.getMessage(), e);
        }
        return record;
    }

    /** Returns whether the checksum is correct, whatever the format is. */
    static boolean isIntact(String text) {
        return CheckedText.seal(bodyOf(text)).equals(text);
    }

    private static String bodyOf(String text) {
        return text.substring(0, text.lastIndexOf('\n', text.length() - 2) + 1);
    }

    private void set(String field, String value, List<String> verdictLines) {
        String[] words = value.split(" ", -1);
        switch (field) {
            case "revision" -> revision = Long.parseLong(value);
            case "writer" -> {}
            case "state" -> state = State.valueOf(value);
            case "cluster" -> cluster = value;
            case "founder" -> founder = value;
            case "former" -> former.add(value);
            case "high" -> highMillis = Long.parseLong(value);
            case "instance" -> {
                String address = PeerAddress.parse(words[2]).toString();
                boolean arbitrated = Boolean.parseBoolean(words[3]);
                boolean member = Boolean.parseBoolean(words[4]);
                instances.put(words[0], new Instance(words[0], words[1], address, arbitrated, member));
            }
            case "verdict" -> verdictLines.add(value);
            case "backup" -> backups.add(new Backup(words[0], Long.parseLong(words[1])));
            case "upload" -> pending = PendingSave.parse(value);
            case "complete" -> complete = Boolean.parseBoolean(value);
            case "rollCall" -> rollCall = Long.parseLong(value);
            case "answered" -> {
                if (value.startsWith(WATCHED)) {
                    watchedSeconds = Integer.parseInt(value.substring(WATCHED.length()));
                } else {
                    answered.add(value);
                }
            }
            case "accepted" -> accepted = Boolean.parseBoolean(value);
            case "lost" -> lost.add(value);
            case "losses" -> losses = Long.parseLong(value);
            case "lastLoss" -> lastLoss = value;
            case "secret" -> secret = value;
            case "version" -> version = Integer.parseInt(value);
            case "logged" -> logged = Boolean.parseBoolean(value);
            case "takeovers" -> takeovers = Long.parseLong(value);
            case "recovery" -> {
                recovering = Boolean.parseBoolean(words[0]);
                lossPending = Boolean.parseBoolean(words[1]);
            }
            case "dismissed" -> dismissed.add(value);
            case "rebuild" -> {
                int group = Integer.parseInt(words[0]);
                rebuilds.put(
                        group,
                        new Rebuild(
                                group,
                                Long.parseLong(words[1]),
                                Long.parseLong(words[2]),
                                words[3],
                                Boolean.parseBoolean(words[4]),
                                Boolean.parseBoolean(words[5])));
            }
            case "unreadable" -> unreadable.add(Integer.parseInt(value));
            case "zone" -> zones.put(words[0], Long.parseLong(words[1]));
            default -> throw new IllegalArgumentException("the field " + field + " is unknown");
        }
    }

    /** Describes the data that remains if the cluster continues from these backups. */
    static String remainingCopy(List<Backup> backups) {
        return backups.isEmpty()
                ? "There is no backup, so the cluster can only continue without data"
                : "The best remaining copy is "
                        + backups.get(backups.size() - 1).describe() + ", which lacks all later writes";
    }
}
