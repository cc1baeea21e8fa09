package io.elastickv.spring;

import org.springframework.boot.availability.ApplicationAvailabilityBean;
import org.springframework.boot.availability.AvailabilityState;
import org.springframework.boot.availability.LivenessState;
import org.springframework.boot.availability.ReadinessState;

/**
 * Combines the application's liveness and readiness with the node's, so that Spring Boot's standard probes cover the
 * node without further configuration.
 */
final class NodeAvailability extends ApplicationAvailabilityBean {

    private final NodeProbes probes;

    NodeAvailability(NodeProbes probes) {
        this.probes = probes;
    }

    @Override
    public <S extends AvailabilityState> S getState(Class<S> type) {
        S state = super.getState(type);
        if (ReadinessState.ACCEPTING_TRAFFIC.equals(state) && !probes.isReady()) {
            return type.cast(ReadinessState.REFUSING_TRAFFIC);
        }
        return LivenessState.CORRECT.equals(state) && probes.hasFailed() ? type.cast(LivenessState.BROKEN) : state;
    }
}
