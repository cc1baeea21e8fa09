package io.elastickv.embedded.internal.engine.host;

import io.elastickv.api.ClusterLoads;
import io.elastickv.embedded.internal.client.Timeouts;
import io.elastickv.embedded.internal.common.RpcMethods;
import io.elastickv.embedded.internal.engine.EngineRoster;
import io.elastickv.embedded.internal.placement.load.LoadInfos;
import io.elastickv.embedded.internal.placement.load.LoadReport;
import io.elastickv.embedded.internal.placement.load.LoadReportCodec;
import io.elastickv.embedded.internal.placement.load.LoadTable;
import io.elastickv.embedded.internal.replicas.control.ControlClient;
import io.elastickv.embedded.internal.transport.Rpc;
import java.time.Duration;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Measures this node's load, and collects the measurements of all nodes on demand. Nothing is sent unless an
 * application asks for the load. Thread-safe.
 */
final class GroupLoads {

    private final @Nullable GroupStorage storage;
    private final EngineRoster roster;
    private final ControlClient control;
    private final LongSupplier wallMillis;
    private volatile @Nullable LoadReport latest;

    /**
     * Takes the first measurement and registers the handler that sends measurements to other nodes.
     *
     * @param storage the storage of the local replica, or null if the node is storage-less
     */
    GroupLoads(
            @Nullable GroupStorage storage,
            Rpc rpc,
            EngineRoster roster,
            ControlClient control,
            LongSupplier wallMillis) {
        this.storage = storage;
        this.roster = roster;
        this.control = control;
        this.wallMillis = wallMillis;
        measure();
        rpc.register(RpcMethods.LOAD_REPORT, (from, payload, responder) -> {
            LoadReport report = latest;
            responder.reply(report == null ? new byte[0] : LoadReportCodec.encode(report));
        });
    }

    /** Ends the current measurement. One thread must call this method once per second. */
    void measure() {
        if (storage != null) {
            latest = storage.measureLoad(wallMillis.getAsLong());
        }
    }

    ClusterLoads loads(Duration timeout) {
        long now = wallMillis.getAsLong();
        return LoadInfos.ofOneShard(collect(timeout, now), GroupRoute.GROUP, GroupRoute.ALL_SLOTS, now);
    }

    double[] slotLoads(Duration timeout) {
        long now = wallMillis.getAsLong();
        return collect(timeout, now).slotLoads(now);
    }

    /** Returns the measurements of the nodes that answer in time. */
    private LoadTable collect(Duration timeout, long nowMillis) {
        long deadlineNanos = control.environment().nanoTime() + Timeouts.nanos(timeout);
        LoadTable table = new LoadTable();

        for (String node : roster.up()) {
            byte[] report = control.ask(node, RpcMethods.LOAD_REPORT, new byte[0], deadlineNanos);
            if (report != null && report.length > 0) {
                table.put(LoadReportCodec.decode(report), nowMillis);
            }
        }
        return table;
    }
}
