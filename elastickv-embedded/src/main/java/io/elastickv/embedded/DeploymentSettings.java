package io.elastickv.embedded;

import io.elastickv.embedded.internal.common.WaitMode;
import io.elastickv.embedded.internal.lifecycle.disposable.RecordLookups;
import io.elastickv.embedded.internal.node.base.NodeConfig;
import io.elastickv.embedded.internal.node.base.NodeEnvironment;
import io.elastickv.embedded.internal.placement.plan.model.PlanSettings;
import io.elastickv.embedded.internal.shared.MeetingStore;
import java.time.Duration;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Holds and validates the builder's settings for disposable instances and for the meeting place. */
final class DeploymentSettings {

    private static final NodeConfig.Deployment DEFAULT = NodeConfig.Deployment.DEFAULT;
    private static final Duration DISPOSABLE_GRACE = Duration.ofSeconds(5);

    NodeEnvironment environment = NodeEnvironment.REAL;
    boolean disposable;

    @Nullable
    MeetingStore meetingPlace;

    @Nullable
    Duration backupInterval;

    @Nullable
    Duration retention;

    int retainedBackups = DEFAULT.retainedBackups();
    WaitMode waitMode = DEFAULT.waitMode();
    boolean acceptsLoss;
    Duration handOverTimeout = DEFAULT.handOverTimeout();
    boolean generatesSecret;

    @Nullable
    Boolean closesOnShutdown;

    boolean isSet() {
        return disposable || meetingPlace != null;
    }

    /** Returns the default of {@link Elastickv#replaceDeadNodesAfter}. */
    Duration defaultGrace() {
        return disposable ? DISPOSABLE_GRACE : Duration.ofMillis(PlanSettings.DEFAULT.graceMillis());
    }

    void check(NetworkSettings network, boolean hasOtherEngine, Durability durability) {
        if (hasOtherEngine && isSet()) {
            throw new IllegalArgumentException((disposable ? "disposable" : "meetingPlace")
                    + " is set: the jgroups-raft engine does not support this setting;"
                    + " remove the setting, or use the built-in default engine");
        }
        if (disposable && meetingPlace == null && !network.hasContacts()) {
            throw new IllegalArgumentException("disposable = true: the instances need a way to find each other;"
                    + " set meetingPlace, for example to MeetingPlace.jdbc(dataSource)");
        }
        needs(backupInterval != null, "backups", meetingPlace != null, "meetingPlace");
        needs(retention != null, "retention", meetingPlace != null, "meetingPlace");
        needs(waitMode != WaitMode.NEVER, "waitForMeetingPlace", meetingPlace != null, "meetingPlace");
        // A node that restarts after a power cut would replace the shipped writes with its own older state.
        needs(waitMode != WaitMode.NEVER, "waitForMeetingPlace", durability == Durability.FSYNC, "durability = FSYNC");
        needs(generatesSecret, "generateSharedSecret", meetingPlace != null, "meetingPlace");
        needs(
                acceptsLoss,
                "acceptLossAutomatically",
                disposable && meetingPlace != null,
                "disposable and meetingPlace");
        if (generatesSecret && network.tls != null) {
            throw new IllegalArgumentException(
                    "generateSharedSecret is set together with tls or sharedSecret; remove one of the settings");
        }
        if (meetingPlace != null) {
            RecordLookups.checkSupported(environment, meetingPlace);
        }
        SettingChecks.between("backups: interval", interval(), Duration.ofSeconds(1), Duration.ofDays(30));
        SettingChecks.range("backups: retained", retainedBackups, 1, 1_000);
        if (retention != null) {
            SettingChecks.between("retention", retention, Duration.ofSeconds(1), Duration.ofDays(35));
        }
        SettingChecks.between("handOverTimeout", handOverTimeout, Duration.ofSeconds(1), Duration.ofHours(1));
    }

    private static void needs(boolean isSet, String setting, boolean isMet, String required) {
        if (isSet && !isMet) {
            throw new IllegalArgumentException(setting + " is set: this setting requires " + required);
        }
    }

    private Duration interval() {
        return Objects.requireNonNullElse(backupInterval, DEFAULT.backupInterval());
    }

    /** Fetches the generated secret from the meeting place, or returns null if no secret is generated. Blocks. */
    @Nullable
    String generatedSecret() {
        return meetingPlace != null && generatesSecret ? RecordLookups.sharedSecret(environment, meetingPlace) : null;
    }

    /** Returns the network settings with what the meeting place provides. */
    NetworkSettings connect(NetworkSettings configured, boolean storageless, @Nullable String secret) {
        NetworkSettings network = configured.copy();
        if (meetingPlace != null && storageless && !network.hasContacts()) {
            network.discovery = RecordLookups.discovery(environment, meetingPlace)::read;
        }
        if (secret != null) {
            network.tls = Tls.of(Tls.sharedSecret(secret));
        }
        return network;
    }

    NodeConfig.Deployment config(boolean storageless, @Nullable String secret) {
        return new NodeConfig.Deployment(
                disposable && !storageless,
                meetingPlace,
                interval(),
                retainedBackups,
                retention,
                waitMode,
                acceptsLoss,
                handOverTimeout,
                Objects.requireNonNullElse(closesOnShutdown, disposable),
                secret == null ? null : () -> secret);
    }
}
