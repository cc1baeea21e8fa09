package io.elastickv.embedded.internal.simulation;

import io.elastickv.api.Bytes;
import io.elastickv.api.Codecs;
import io.elastickv.api.KeySlot;
import io.elastickv.api.Topic;
import io.elastickv.api.Watch;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;

/**
 * Publishes numbered messages on one topic, and subscribes on random nodes. All subscribers must receive the messages
 * in the same order, and a subscriber may miss a message only if the subscriber is notified of a gap.
 */
final class TopicWorkload extends Workload {
    private static final String PROPERTY = "topic";
    private static final String NAME = "news{a}";
    private static final int MAX_SUBSCRIBERS = 6;

    /** The calls that publish. The value of a message is the position of its call in this list. */
    private final List<ServiceCall> publishes = new ArrayList<>();

    private final List<Subscriber> subscribers = new ArrayList<>();
    private @Nullable ServiceCall lastPublish;

    private static final class Subscriber {
        final ServiceCall subscribe;
        final List<ServiceCall> received = new ArrayList<>();

        /** For each gap, the stamp of the notification and the number of messages that were received before. */
        final List<Gap> gaps = new ArrayList<>();

        Watch.@Nullable Registration registration;

        Subscriber(ServiceCall subscribe) {
            this.subscribe = subscribe;
        }
    }

    private record Gap(long stamp, int position) {}

    TopicWorkload(ServiceRun run, SplittableRandom random) {
        super(run, random);
    }

    private static Topic<Long> topic(ClientLayer client) {
        return client.messages.topic(NAME, Codecs.int64());
    }

    @Override
    void startCall(ClientLayer client) {
        if (subscribers.isEmpty() || (random.nextInt(5) == 0 && living().size() < MAX_SUBSCRIBERS)) {
            subscribe(client);
        } else if (client.isUpgraded() && random.nextInt(8) == 0) {
            WatchWorkload.limitHistory(run, random, client, KeySlot.of(Bytes.utf8(NAME)));
        } else {
            publish(client);
        }
    }

    private ServiceCall publish(ClientLayer client) {
        long number = publishes.size();
        ServiceCall call = run.call(client, "publication of message " + number);
        publishes.add(call);
        call.async(() -> topic(client).publishAsync(number).thenApply(done -> true), done -> {});
        return call;
    }

    private void subscribe(ClientLayer client) {
        Subscriber subscriber = new Subscriber(run.call(client, "subscription"));
        subscribers.add(subscriber);
        subscriber.subscribe.blocking(
                () -> topic(client)
                        .subscribe(
                                number -> subscriber.received.add(publishes.get(number.intValue())),
                                failure -> run.simulation.oracle.failed("a subscriber of the topic failed", failure),
                                () -> subscriber.gaps.add(new Gap(run.stamp(), subscriber.received.size()))),
                registration -> subscriber.registration = registration);
    }

    private List<Subscriber> living() {
        return subscribers.stream()
                .filter(each -> each.registration != null && each.subscribe.client.isAlive())
                .toList();
    }

    @Override
    void readFinalState(ClientLayer client) {
        lastPublish = publish(client);
    }

    @Override
    @Nullable
    String unmetCondition() {
        ServiceCall last = Objects.requireNonNull(lastPublish);
        return living().stream()
                .filter(each ->
                        !each.received.contains(last) && each.gaps.stream().noneMatch(gap -> gap.stamp > last.began))
                .map(each -> "the " + each.subscribe + " has not received the " + last)
                .findFirst()
                .orElse(null);
    }

    @Override
    void stop() {
        living().forEach(each ->
                each.subscribe.client.scheduler.execute(Objects.requireNonNull(each.registration)::close));
    }

    @Override
    void check() {
        for (Subscriber subscriber : subscribers) {
            checkReceived(subscriber);
            checkMissed(subscriber);
            for (Subscriber other : subscribers) {
                if (!inCommon(subscriber, other).equals(inCommon(other, subscriber))) {
                    throw violation(subscriber, "received messages in another order than the " + other.subscribe);
                }
            }
        }
    }

    private static List<ServiceCall> inCommon(Subscriber subscriber, Subscriber other) {
        return subscriber.received.stream().filter(other.received::contains).toList();
    }

    private void checkReceived(Subscriber subscriber) {
        if (new HashSet<>(subscriber.received).size() < subscriber.received.size()) {
            throw violation(subscriber, "received a message twice");
        }
        long latestStart = subscriber.subscribe.began;
        for (ServiceCall publish : subscriber.received) {
            if (publish.result == ServiceCall.Result.NOT_APPLIED) {
                throw violation(subscriber, "received the refused " + publish);
            }
            if (publish.result == ServiceCall.Result.OK && publish.ended < latestStart) {
                throw violation(subscriber, "received the " + publish + " too late");
            }
            latestStart = Math.max(latestStart, publish.began);
        }
    }

    /** Checks that a gap is reported after the start of a missed message, and before any later message arrives. */
    private void checkMissed(Subscriber subscriber) {
        for (ServiceCall missed : publishes) {
            if (subscriber.registration == null
                    || missed.result != ServiceCall.Result.OK
                    || missed.began < subscriber.subscribe.ended
                    || subscriber.received.contains(missed)) {
                continue;
            }
            int earlier = (int) subscriber.received.stream()
                    .takeWhile(publish -> publish.began < missed.ended)
                    .count();
            if (earlier < subscriber.received.size()
                    && subscriber.gaps.stream().noneMatch(gap -> gap.stamp > missed.began && gap.position <= earlier)) {
                throw violation(subscriber, "missed the " + missed + " without a gap");
            }
        }
    }

    private static Violation violation(Subscriber subscriber, String what) {
        return new Violation(PROPERTY, "the " + subscriber.subscribe + " " + what);
    }
}
