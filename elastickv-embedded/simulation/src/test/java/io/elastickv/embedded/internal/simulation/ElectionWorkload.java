package io.elastickv.embedded.internal.simulation;

import io.elastickv.api.Election;
import io.elastickv.api.Fence;
import io.elastickv.api.LockHolder;
import io.elastickv.api.Watch;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;

/**
 * Lets nodes enter and leave an election. Leaders write to a {@link FencedCounter}, and continue to do so after they
 * were deposed.
 */
final class ElectionWorkload extends Workload {

    static final String PROPERTY = "one leader";

    private static final String NAME = "election{c}";

    private final List<Candidate> candidates = new ArrayList<>();
    private final List<Observer> observers = new ArrayList<>();
    private final FencedCounter counter;
    private long newestToken;
    private @Nullable Candidate lastLeader;

    private final class Candidate implements Election.Listener {
        final ClientLayer client;
        final Election election;
        FencedCounter.@Nullable Writer writer;
        boolean notifiedOfLeadership;
        boolean closing;

        Candidate(ClientLayer client) {
            this.client = client;
            election = client.coordination.view().withLease(run.plan.lease).elect(NAME, this);
        }

        boolean leads() {
            return client.isAlive() && election.leadership().isPresent();
        }

        @Override
        public void elected(Fence fence) {
            run.trace(() -> this + " is elected with " + fence);
            run.simulation.note(fence.token());
            notified(true);
            if (leads()) {
                checkOnlyLeader(fence);
            }
            FencedCounter.Writer next = counter.granted(client, fence);
            next.read(() -> writer = next);
        }

        private void checkOnlyLeader(Fence fence) {
            List<Candidate> leaders =
                    candidates.stream().filter(Candidate::leads).toList();
            if (leaders.size() > 1) {
                run.violated(PROPERTY, "these candidates all report that they lead: " + leaders);
            }
            if (fence.token() <= newestToken) {
                run.violated("fencing tokens", this + " was elected with " + fence + " after token " + newestToken);
            }
            if (lastLeader != null && !lastLeader.closing) {
                run.reached(ServiceSituation.ELECTION_LEADER_REPLACED);
            }
            newestToken = fence.token();
            lastLeader = this;
        }

        @Override
        public void deposed() {
            run.trace(() -> this + " is deposed");
            notified(false);
        }

        private void notified(boolean leads) {
            if (notifiedOfLeadership == leads) {
                run.violated("election listeners", "the same method was called twice in a row for " + this);
            }
            notifiedOfLeadership = leads;
        }

        void close() {
            closing = true;
            run.call(client, "withdrawal from the election")
                    .withoutTimeout()
                    .blocking(
                            () -> {
                                election.close();
                                return "closed";
                            },
                            closed -> {
                                if (notifiedOfLeadership || leads()) {
                                    run.violated("election listeners", this + " still leads after close()");
                                }
                                candidates.remove(this);
                            });
        }

        @Override
        public String toString() {
            return "the candidate on " + client;
        }
    }

    /** Follows the leader without being a candidate. */
    private final class Observer {
        final ClientLayer client;
        final Watch.Registration registration;
        long token;

        @Nullable
        Fence leader;

        Observer(ClientLayer client) {
            this.client = client;
            registration = client.coordination.view().observe(NAME, this::changed);
        }

        private void changed(Optional<LockHolder> holder) {
            leader = holder.map(LockHolder::fence).orElse(null);
            if (leader != null && leader.token() <= token) {
                run.violated(
                        "observers", "the observer on " + client + " received " + leader + " after token " + token);
            }
            token = leader == null ? token : leader.token();
        }
    }

    ElectionWorkload(ServiceRun run, SplittableRandom random) {
        super(run, random);
        counter = new FencedCounter(run, random, anyOf(keys("term{a}", "term{c}")));
    }

    @Override
    void startCall(ClientLayer client) {
        candidates.removeIf(candidate -> !candidate.client.isAlive());
        Candidate own = candidates.stream()
                .filter(candidate -> candidate.client == client && !candidate.closing)
                .findFirst()
                .orElse(null);
        if (own == null) {
            candidates.add(new Candidate(client));
            if (client.isUpgraded() && random.nextInt(3) == 0) {
                observers.add(new Observer(client));
            }
        } else if (random.nextInt(10) == 0 && !run.isHealthy()) {
            own.close();
        } else if (own.writer != null) {
            own.writer.increment(() -> {});
        }
    }

    @Override
    @Nullable
    String unmetCondition() {
        for (Candidate candidate : candidates) {
            if (candidate.client.isAlive() && candidate.leads() != candidate.notifiedOfLeadership) {
                return "the listener of " + candidate + " has not been notified";
            }
        }
        Optional<Fence> leader = candidates.stream()
                .filter(Candidate::leads)
                .findFirst()
                .flatMap(candidate -> candidate.election.leadership());
        if (leader.isEmpty()) {
            return "the election has no leader";
        }
        boolean observed = observers.stream()
                .allMatch(observer -> !observer.client.isAlive() || leader.get().equals(observer.leader));
        return observed ? null : "an observer does not know the leader";
    }

    @Override
    void stop() {
        observers.stream()
                .filter(observer -> observer.client.isAlive())
                .forEach(observer -> observer.registration.close());
        candidates.stream()
                .filter(candidate -> candidate.client.isAlive() && !candidate.closing)
                .toList()
                .forEach(Candidate::close);
    }
}
