package io.elastickv.embedded.internal.simulation;

import static io.elastickv.embedded.internal.simulation.VirtualTime.MILLI;

import io.elastickv.api.Bytes;
import io.elastickv.api.CodecException;
import io.elastickv.api.Codecs;
import io.elastickv.api.KeySlot;
import io.elastickv.api.Topic;
import io.elastickv.api.Watch;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Publishes numbered messages on one topic, and subscribes on random nodes. All subscribers must receive the messages
 * in the same order, and a subscriber may miss a message only if the subscriber is notified of a gap. Codecs and
 * subscribers sometimes fail. At the end of the run, slow subscribers must not delay a fast subscriber.
 */
final class TopicWorkload extends Workload {
    private static final String PROPERTY = "topic";
    private static final String NAME = "news{a}";
    private static final int MAX_SUBSCRIBERS = 6;
    private static final int SLOW_SUBSCRIBERS = 12;
    private static final long SLOW_NANOS = 80 * MILLI;
    private static final long MAX_DELAY_NANOS = 300 * MILLI;

    /** The calls that publish. The value of a message is the position of its call in this list. */
    private final List<ServiceCall> publishes = new ArrayList<>();

    private final List<Subscriber> subscribers = new ArrayList<>();
    private @Nullable ServiceCall lastPublish;

    /** The times at which the subscribers of the last check have begun their work, with the fast subscriber apart. */
    private final List<Long> slowStarts = new ArrayList<>();

    private long fastStart;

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
                () -> client.messages
                        .topic(NAME, Codecs.of("Message", Codecs.int64()::encode, bytes -> decode(subscriber, bytes)))
                        .subscribe(
                                number -> failSometimes(),
                                failure -> {
                                    if (!(failure instanceof ApplicationError || failure instanceof CodecException)) {
                                        run.simulation.oracle.failed("a subscriber of the topic failed", failure);
                                    }
                                    failSometimes();
                                },
                                () -> subscriber.gaps.add(new Gap(run.stamp(), subscriber.received.size()))),
                registration -> subscriber.registration = registration);
    }

    private Long decode(Subscriber subscriber, Bytes bytes) {
        Long number = Codecs.int64().decode(bytes);
        subscriber.received.add(publishes.get(number.intValue()));
        failSometimes();
        return number;
    }

    private void failSometimes() {
        if (random.nextInt(8) == 0) {
            throw new ApplicationError();
        }
    }

    /** Publishes one message to slow subscribers and to a fast subscriber that has subscribed after them. */
    private boolean publishBesideSlowSubscribers(ClientLayer client) {
        Topic<Long> chat = client.messages.topic("chat", Codecs.int64());
        CompletableFuture<Boolean> arrived = new CompletableFuture<>();
        List<Watch.Registration> registrations = new ArrayList<>();
        for (int i = 0; i < SLOW_SUBSCRIBERS; i++) {
            registrations.add(chat.subscribe(number -> {
                slowStarts.add(run.simulation.time.now());
                client.sleep(SLOW_NANOS);
            }));
        }
        Runnable fast = () -> {
            fastStart = run.simulation.time.now();
            arrived.complete(true);
        };
        registrations.add(chat.subscribe(number -> fast.run(), failure -> {}, fast));
        chat.publish(0L);
        client.store.await(false, here -> arrived);
        registrations.forEach(Watch.Registration::close);
        return true;
    }

    private List<Subscriber> living() {
        return subscribers.stream()
                .filter(each -> each.registration != null && each.subscribe.client.isAlive())
                .toList();
    }

    @Override
    void readFinalState(ClientLayer client) {
        lastPublish = publish(client);
        run.call(client, "publication beside slow subscribers")
                .withoutTimeout()
                .blocking(() -> publishBesideSlowSubscribers(client), done -> {});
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
        if (!slowStarts.isEmpty() && fastStart - slowStarts.get(0) > MAX_DELAY_NANOS) {
            throw new Violation(
                    PROPERTY,
                    "slow subscribers delayed a fast subscriber by " + (fastStart - slowStarts.get(0)) / MILLI + " ms");
        }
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
