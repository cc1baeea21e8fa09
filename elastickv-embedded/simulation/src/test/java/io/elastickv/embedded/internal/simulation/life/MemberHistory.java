package io.elastickv.embedded.internal.simulation.life;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.elastickv.api.ClusterMember;
import io.elastickv.api.Codecs;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.MemberCall;
import io.elastickv.api.Members;
import io.elastickv.api.NotAppliedException;
import io.elastickv.api.OutcomeUnknownException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/** Records and checks the member events and the member calls of a life. */
final class MemberHistory {
    private record Sent(Instance caller, ClusterMember target, CompletableFuture<Long> result) {}

    private final Life life;
    private final Map<Instance, List<Members.Event>> events = new LinkedHashMap<>();
    private final List<Sent> sent = new ArrayList<>();
    private final Map<Long, String> runs = new HashMap<>();

    MemberHistory(Life life) {
        this.life = life;
    }

    static List<ClusterMember> list(Instance instance) {
        return instance.ask(node -> node.members().list());
    }

    static MemberCall<Long, Long> echo(ElastickvNode node) {
        return node.members().call("echo", Codecs.int64(), Codecs.int64());
    }

    /** Gives the instance a listener and a handler. */
    Instance enroll(Instance instance) {
        List<Members.Event> own = new ArrayList<>();
        events.put(instance, own);
        instance.tell(node -> {
            node.members().listen(own::add);
            echo(node).handle(number -> {
                life.check(runs.put(number, node.name()) == null, () -> "call " + number + " runs twice");
                instance.pause(life.between(1, 200));
                return number;
            });
        });
        return instance;
    }

    /** Lets each running instance call one of the members that it has ever seen. */
    void callSoon() {
        events.forEach((instance, seen) -> {
            if (!instance.isDead() && !instance.isPaused() && !seen.isEmpty()) {
                ClusterMember target = life.pick(seen).member();
                instance.soon(() ->
                        sent.add(new Sent(instance, target, echo(instance.node).on(target, (long) sent.size()))));
            }
        });
    }

    /** Waits until the list and the listener of each running instance show exactly the running instances. */
    List<ClusterMember> awaitAgreement() {
        List<Instance> running =
                events.keySet().stream().filter(instance -> !instance.isDead()).toList();
        life.eventually(() -> {
            List<ClusterMember> agreed = list(running.get(0));
            assertThat(agreed).hasSameSizeAs(running);
            for (Instance instance : running) {
                ClusterMember local = instance.ask(node -> node.members().local());
                assertThat(list(instance))
                        .hasToString(agreed.toString())
                        .map(Object::toString)
                        .contains(local.toString());
                assertThat(events.get(instance))
                        .last()
                        .extracting(Members.Event::members)
                        .hasToString(agreed.toString());
            }
        });
        return list(running.get(0));
    }

    /** Checks the calls, and compares all events with those of an instance that has listened from the start. */
    void check(Instance witness) {
        List<String> all = events.get(witness).stream().map(Object::toString).toList();
        assertThat(events.get(witness))
                .filteredOn(event -> event.kind() == Members.Event.Kind.JOINED)
                .map(Members.Event::member)
                .doesNotHaveDuplicates();
        events.values().forEach(seen -> {
            // The leading events describe the list at the time of the subscription.
            List<String> changes = seen.stream()
                    .dropWhile(event -> event.kind() == Members.Event.Kind.JOINED)
                    .map(Object::toString)
                    .toList();
            assertThat(Collections.indexOfSubList(all, changes))
                    .as("%s in %s", changes, all)
                    .isNotNegative();
        });
        assertThat(runs).isNotEmpty();
        for (int number = 0; number < sent.size(); number++) {
            Sent call = sent.get(number);
            if (!call.result.isDone()) {
                assertThat(call.caller.isDead())
                        .as("call %d never ends", number)
                        .isTrue();
                continue;
            }
            Throwable failure = catchThrowable(call.result::join);
            if (failure == null) {
                assertThat(call.result.join()).isEqualTo(number);
                assertThat(runs).containsEntry((long) number, call.target.name());
            } else if (!(failure.getCause() instanceof OutcomeUnknownException)) {
                assertThat(failure).hasCauseInstanceOf(NotAppliedException.class);
                assertThat(runs).doesNotContainKey((long) number);
            }
        }
    }
}
