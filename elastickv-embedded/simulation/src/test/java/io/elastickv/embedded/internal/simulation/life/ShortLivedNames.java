package io.elastickv.embedded.internal.simulation.life;

import static io.elastickv.embedded.internal.simulation.life.Scripts.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.api.Bytes;
import io.elastickv.api.Codecs;
import io.elastickv.api.DistributedMap;
import io.elastickv.api.DistributedQueue;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.Election;
import io.elastickv.api.EnqueueOptions;
import io.elastickv.api.Expiry;
import io.elastickv.api.MapIndex;
import io.elastickv.api.NearCache;
import io.elastickv.api.OrderedCodecs;
import io.elastickv.api.Watch;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/** The ways in which an application uses a name once, and then empties or closes what the name stands for. */
enum ShortLivedNames {
    MAP {
        @Override
        void use(Instance one, Instance other, String name) {
            one.tell(node -> one.join(map(node, name).async().putAll(Map.of("a", name, "b", name))));
            other.tell(node -> {
                assertThat(other.join(map(node, name).async().get("a"))).contains(name);
                other.join(map(node, name).async().compute("a", (key, value) -> value + "!"));
                assertThat(map(node, name).range().list(10)).hasSize(2);
                other.join(map(node, name).async().clear());
            });
        }
    },
    NEAR_CACHE {
        @Override
        void use(Instance one, Instance other, String name) {
            NearCache<String, String> cache = one.ask(node -> map(node, name).cached(10));
            other.tell(node -> other.join(map(node, name).async().put("a", name)));
            other.tell(node -> other.join(map(node, name).async().remove("a")));
            one.tell(node -> cache.close());
        }
    },
    INDEX {
        @Override
        void use(Instance one, Instance other, String name) {
            one.life.all().forEach(each -> each.tell(node -> index(node, name)));
            one.tell(node -> one.join(map(node, name).async().put("a", name)));
            assertThat(other.<Long>ask(node -> index(node, name).equalTo(name).delete()))
                    .isOne();
            one.life.all().forEach(each -> each.tell(node -> index(node, name).drop()));
        }
    },
    WATCH {
        @Override
        void use(Instance one, Instance other, String name) {
            CompletableFuture<Boolean> notified = new CompletableFuture<>();
            Watch.Registration registration =
                    one.ask(node -> map(node, name).watch().withState().listen(change -> {
                        if (change.value() != null) {
                            notified.complete(true);
                        }
                    }));
            other.tell(node -> other.join(map(node, name).async().put("a", name)));
            one.tell(node -> one.join(notified));
            other.tell(node -> other.join(map(node, name).async().remove("a")));
            one.tell(node -> registration.close());
        }
    },
    /** The consumer also waits in vain for a further message, and nobody calls {@code clear()}. */
    QUEUE {
        @Override
        void use(Instance one, Instance other, String name) {
            one.tell(node -> queue(node, name).enqueue(name));
            other.tell(node -> {
                assertThat(queue(node, name).receive(PATIENCE).orElseThrow().acknowledge())
                        .isTrue();
                assertThat(queue(node, name).receive(Duration.ofMillis(50))).isEmpty();
            });
        }
    },
    QUEUE_WITH_LISTENER {
        @Override
        void use(Instance one, Instance other, String name) {
            CompletableFuture<String> handled = new CompletableFuture<>();
            DistributedQueue.Listener listener =
                    one.ask(node -> queue(node, name).listen(1, message -> handled.complete(message.value())));
            other.tell(node ->
                    queue(node, name).enqueue(name, EnqueueOptions.defaults().deduplicate(name)));
            one.tell(node -> {
                one.join(handled);
                listener.close();
            });
        }
    },
    TOPIC {
        @Override
        void use(Instance one, Instance other, String name) {
            CompletableFuture<String> received = new CompletableFuture<>();
            Watch.Registration subscription =
                    one.ask(node -> node.topic(name, Codecs.utf8()).subscribe(received::complete));
            other.tell(node -> other.join(node.topic(name, Codecs.utf8()).publishAsync(name)));
            one.tell(node -> {
                one.join(received);
                subscription.close();
            });
        }
    },
    LOCK {
        @Override
        void use(Instance one, Instance other, String name) {
            one.tell(node -> {
                node.coordination().lock(name).lock();
                node.coordination().lock(name).unlock();
            });
        }
    },
    SEMAPHORE {
        @Override
        void use(Instance one, Instance other, String name) {
            var held = one.ask(
                    node -> one.join(node.coordination().semaphore(name, 2).acquireAsync(2)));
            var waiting =
                    other.ask(node -> node.coordination().semaphore(name, 2).acquireAsync());
            one.tell(node -> one.join(held.closeAsync()));
            other.tell(node -> other.join(other.join(waiting).closeAsync()));
        }
    },
    ELECTION {
        @Override
        void use(Instance one, Instance other, String name) {
            CompletableFuture<Boolean> observed = new CompletableFuture<>();
            Watch.Registration observer = other.ask(node ->
                    node.coordination().observe(name, leader -> leader.ifPresent(found -> observed.complete(true))));
            Election election = one.ask(node -> node.coordination().elect(name, fence -> {}));
            other.tell(node -> {
                other.join(observed);
                observer.close();
            });
            one.tell(node -> one.join(election.closeAsync()));
        }
    },
    EPHEMERAL_ENTRY {
        @Override
        void use(Instance one, Instance other, String name) {
            Bytes key = Bytes.utf8(name);
            one.tell(node -> one.join(
                    one.join(node.coordination().putEphemeralAsync(key, key)).closeAsync()));
        }
    },
    COUNTER {
        @Override
        void use(Instance one, Instance other, String name) {
            one.tell(node -> one.join(node.counter(name).async().incrementAndGet()));
            other.tell(node ->
                    other.join(node.asyncStore().delete(node.counter(name).storeKey())));
        }
    },
    SET {
        @Override
        void use(Instance one, Instance other, String name) {
            one.tell(node -> node.set(name, Codecs.utf8()).add(name));
            other.tell(node -> assertThat(node.set(name, Codecs.utf8()).pop()).contains(name));
        }
    },
    EXPIRING_SET {
        @Override
        void use(Instance one, Instance other, String name) {
            one.tell(node -> {
                node.set(name, Codecs.utf8()).addAll(List.of("a", "b"));
                node.set(name, Codecs.utf8()).expire(Expiry.after(Duration.ofSeconds(10)));
            });
        }
    };

    /** Uses a name from two instances, which may be the same. */
    abstract void use(Instance one, Instance other, String name);

    static DistributedMap<String, String> map(ElastickvNode node, String name) {
        return node.map(name, OrderedCodecs.string(), Codecs.utf8());
    }

    static MapIndex<String, String, String> index(ElastickvNode node, String name) {
        return map(node, name).index("value", OrderedCodecs.string(), String::trim);
    }

    static DistributedQueue<String> queue(ElastickvNode node, String name) {
        return node.queue(name, Codecs.utf8());
    }
}
