package io.elastickv.migration;

import io.elastickv.api.*;
import io.elastickv.api.Bytes;
import io.elastickv.api.Codecs;
import io.elastickv.api.Coordination;
import io.elastickv.api.DistributedCounter;
import io.elastickv.api.DistributedMap;
import io.elastickv.api.ElastickvException;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.Election;
import io.elastickv.api.EphemeralEntry;
import io.elastickv.api.Fence;
import io.elastickv.api.FencedLock;
import io.elastickv.api.LockHolder;
import io.elastickv.api.Watch;
import java.time.Duration;
import java.util.*;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.*;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.*;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;

/** One worker of a web crawler. The workers register themselves, and their leader plans the work periodically. */
public final class Crawler implements AutoCloseable {
    private static final String WORKERS = "/crawler/workers";
    private static final String SITES = "/crawler/sites";

    private final Coordination coordination;
    private final Bytes registrationKey;
    private EphemeralEntry registration;
    private String url;
    private final Map<String, String> workers = new ConcurrentHashMap<>();
    private final Watch.Registration watch;
    private final DistributedMap<String, String> sites;
    private final Election leader;
    private final DistributedCounter pages;
    private final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();

    public Crawler(ElastickvNode node, String id, String url, Consumer<String> audit) throws Exception {
        coordination = node.coordination();
        node.awaitReady(Duration.ofSeconds(30));
        pages = node.counter("/crawler/pages");
        sites = node.map(SITES, Codecs.utf8(), Codecs.utf8());
        var registry = node.map(WORKERS, Codecs.utf8(), Codecs.utf8());
        registrationKey = registry.storeKey(id);
        moveTo(url);
        timer.scheduleWithFixedDelay(() -> restoreRegistration(audit), 1, 1, TimeUnit.SECONDS);

        CountDownLatch loaded = new CountDownLatch(1);
        watch = registry.watch().withState().listen(change -> {
            switch (change.kind()) {
                case RESET -> workers.clear();
                case PUT -> {
                    String old = workers.put(change.key(), change.value());
                    audit.accept(
                            old == null
                                    ? "joined " + WORKERS + "/" + change.key()
                                    : "moved " + old + " -> " + change.value());
                }
                case DELETE, EXPIRE -> {
                    workers.remove(change.key());
                    audit.accept("left " + WORKERS + "/" + change.key());
                }
                case SYNCED -> loaded.countDown();
            }
        });
        loaded.await();

        leader = coordination.elect("/crawler/leader", Bytes.utf8(id), new Election.Listener() {
            @Override
            public void elected(Fence fence) {
                audit.accept("leading");
            }

            @Override
            public void deposed() {
                audit.accept("following");
            }
        });
        timer.scheduleAtFixedRate(
                () -> {
                    if (leader.leadership().isPresent()) {
                        audit.accept("planning for " + workers().keySet());
                    }
                },
                0,
                1,
                TimeUnit.SECONDS);
    }

    /** Returns the URL of each live worker. */
    public Map<String, String> workers() {
        return new TreeMap<>(workers);
    }

    public synchronized void moveTo(String url) {
        this.url = url;
        registration = coordination.putEphemeral(registrationKey, Bytes.utf8(url));
    }

    private synchronized void restoreRegistration(Consumer<String> audit) {
        if (registration.ended().isDone() && !timer.isShutdown()) {
            try {
                moveTo(url);
                audit.accept("connection RECONNECTED");
            } catch (ElastickvException e) {
                audit.accept("connection LOST");
            }
        }
    }

    public String leaderId() throws Exception {
        return coordination
                .leader("/crawler/leader")
                .map(LockHolder::value)
                .map(Bytes::toUtf8)
                .orElse("");
    }

    public boolean addSite(String host) throws Exception {
        return sites.putIfAbsent(host, "/");
    }

    public List<String> sites() throws Exception {
        return List.copyOf(sites.asMap().keySet());
    }

    /** Fetches the site's next page. Returns the total of fetched pages, or -1 if another worker has the site. */
    public long crawl(String host, UnaryOperator<String> fetch) throws Exception {
        FencedLock lock = coordination.lock("/crawler/locks/" + host);
        if (!lock.tryLock(2, TimeUnit.SECONDS)) {
            return -1;
        }
        try {
            var page = sites.getVersioned(host).orElseThrow();
            String next = fetch.apply(page.value());
            return sites.compareAndSet(host, page.version(), next) ? pages.incrementAndGet() : -1;
        } finally {
            lock.unlock();
        }
    }

    /** Claims the host until this worker's session ends. Returns false if the host is already claimed. */
    public boolean claim(String host) throws Exception {
        return coordination
                .mutex("/crawler/claims/" + host)
                .tryAcquire(Duration.ZERO)
                .isPresent();
    }

    @Override
    public synchronized void close() {
        timer.shutdownNow();
        leader.close();
        watch.close();
        registration.close();
    }
}
