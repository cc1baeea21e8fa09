package io.elastickv.embedded.internal.lifecycle.disposable;

import io.elastickv.embedded.internal.common.Environment;
import io.elastickv.embedded.internal.lifecycle.shipping.stored.DamagedLogException;
import io.elastickv.embedded.internal.lifecycle.shipping.stored.RestorePoint;
import io.elastickv.embedded.internal.lifecycle.shipping.stored.ShippedLog;
import io.elastickv.embedded.internal.shared.ClusterFeature;
import io.elastickv.embedded.internal.shared.MeetingStore;
import java.io.IOException;
import java.util.Comparator;
import java.util.List;

/**
 * Rebuilds a missing or damaged record from the saved data. Nothing tells whether the last cluster has ended, so the
 * result shows it as running, without members. A running member then {@linkplain RecordRepair repairs} the record.
 * Otherwise a roll call leads to a takeover or to a reported loss, as after a crash.
 */
final class LostRecord {
    /** Stands for the ID of a cluster that has left no readable log. */
    static final String UNKNOWN_CLUSTER = "unknown";

    private static final int LIST_ATTEMPTS = 3;

    private LostRecord() {}

    /** Returns the rebuilt record, or a new record if the meeting place is unused. Blocks. */
    static ClusterRecord rebuild(MeetingStore place, Environment environment, boolean isDamaged, long wallMillis)
            throws IOException {
        ClusterRecord record = new ClusterRecord();
        String cluster;
        try {
            ShippedLog log = ShippedLog.read(place, environment);
            cluster = log.cluster();
            record.logged = !log.points().isEmpty();
            record.highMillis =
                    log.points().stream().mapToLong(RestorePoint::millis).max().orElse(0);
        } catch (DamagedLogException e) {
            cluster = UNKNOWN_CLUSTER;
        }
        boolean isUsed = isDamaged || !cluster.isEmpty();
        List<String> streams = isUsed ? place.wholeStreams() : streamsIfPermitted(place);
        streams.stream()
                .filter(name -> name.matches("backup-\\d{1,18}-.*"))
                .sorted(Comparator.comparingLong(name -> Long.parseLong(name.split("-", -1)[1])))
                .forEach(name -> record.backups.add(new ClusterRecord.Backup(name, 0)));
        if (!cluster.isEmpty() || streams.stream().anyMatch(name -> name.startsWith("log-"))) {
            record.version = ClusterFeature.SHIPPED_LOG.version();
        }
        // The copy exists only beside a head of the second format, which release 0.4.0 would take for damage.
        if (record.allowsLog() && place.read("log-copy").isPresent()) {
            record.version = ClusterFeature.LOG_HISTORY.version();
        }
        if (isUsed || record.allowsLog() || !record.backups.isEmpty()) {
            record.start(cluster.isEmpty() ? UNKNOWN_CLUSTER : cluster);
            record.pending = PendingSave.REBUILT;
            // A paused member must not take the later decisions for an old dump, so exceed the lost revision.
            record.revision = wallMillis;
        }
        return record;
    }

    /** A first cluster starts without the permission to list, which the {@link AccessCheck} then reports. */
    private static List<String> streamsIfPermitted(MeetingStore place) throws IOException {
        for (int attempt = 0; attempt < LIST_ATTEMPTS; attempt++) {
            try {
                return place.wholeStreams();
            } catch (IOException e) {
                // In an outage, this call fails too.
                var _ = place.read(RecordStore.NAME);
            }
        }
        return List.of();
    }
}
