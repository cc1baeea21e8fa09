package io.elastickv.samples.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.elastickv.embedded.FreePorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Runs three processes of the packaged shop, and kills one of them while customers are shopping on all three. */
@Timeout(900)
class KilledInstanceIT {

    private static final int VICTIM = 2;
    private static final int CUSTOMERS_PER_GROUP = 2;
    private static final int ORDERS_PER_PHASE = 30;
    private static final int STOCK = 1_000_000;

    private final List<Integer> webPorts = FreePorts.choose(3);
    private final List<Integer> nodePorts = FreePorts.choose(3);
    private final List<Process> processes = new ArrayList<>();
    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final Customer operator = new Customer();
    private final AtomicInteger survivorsOrders = new AtomicInteger();
    private final AtomicInteger victimsOrders = new AtomicInteger();
    private volatile boolean shopping = true;

    @TempDir
    Path directory;

    @AfterEach
    void stopEverything() throws InterruptedException {
        shopping = false;
        threads.shutdownNow();
        for (Process process : processes) {
            process.destroyForcibly().waitFor();
        }
    }

    @Test
    void noRequestFailsOnTheOtherInstances() throws Exception {
        try {
            shopAndKill(startInReverseOrder());
        } catch (Exception | AssertionError e) {
            for (int i = 0; i < 3; i++) {
                if (Files.exists(logOf(i))) {
                    System.out.println("The log of instance " + (i + 1) + ":\n" + Files.readString(logOf(i)));
                }
            }
            throw e;
        }
    }

    /** Starts the last instance alone, and then the others. Returns the process of the last instance. */
    private Process startInReverseOrder() throws Exception {
        Process first = start(VICTIM);
        awaitProbe(webPorts.get(VICTIM), "liveness");
        assertThat(operator.send(webPorts.get(VICTIM), "GET /actuator/health/readiness")
                        .statusCode())
                .isEqualTo(503);
        start(1);
        start(0);
        webPorts.forEach(port -> awaitProbe(port, "readiness"));
        assertThat(logOf(0)).as("the jar needs no JVM flags").content().contains("values off heap");
        return first;
    }

    /** Waits for a starting instance. On an overloaded machine, the start of a JVM can take minutes. */
    private void awaitProbe(int port, String probe) {
        await(probe + " on port " + port)
                .atMost(Duration.ofMinutes(5))
                .failFast("An instance has exited.", () -> !processes.stream().allMatch(Process::isAlive))
                .ignoreExceptionsInstanceOf(IOException.class)
                .until(() ->
                        operator.send(port, "GET /actuator/health/" + probe).statusCode() == 200);
    }

    private void shopAndKill(Process victim) throws Exception {
        int victimPort = webPorts.get(VICTIM);
        operator.call(victimPort, "PUT /products/tea?name=Tea&priceCents=450");
        operator.call(victimPort, "POST /stock/tea?items=" + STOCK);
        Customer undecided = new Customer();
        undecided.call(victimPort, "POST /cart/tea");

        List<Future<?>> onSurvivors = new ArrayList<>();
        List<Future<?>> onVictim = new ArrayList<>();
        for (int i = 0; i < CUSTOMERS_PER_GROUP; i++) {
            onSurvivors.add(shop(webPorts.get(i % 2), webPorts.get((i + 1) % 2), survivorsOrders));
            onVictim.add(shop(victimPort, victimPort, victimsOrders));
        }
        awaitMoreOrders(victimsOrders, onVictim);
        operator.awaitStatus(webPorts.get(0), "GET /inventory", 200);
        victim.destroyForcibly().waitFor(); // Sends SIGKILL.
        long killedNanos = System.nanoTime();
        awaitMoreOrders(survivorsOrders, onSurvivors);
        System.out.printf(
                "%d orders took %.1f s after the kill%n", ORDERS_PER_PHASE, (System.nanoTime() - killedNanos) / 1e9);
        shopping = false;
        for (Future<?> customer : onSurvivors) {
            customer.get(); // Throws if a request of this customer has failed.
        }
        await().atMost(Customer.PATIENCE).until(() -> onVictim.stream().allMatch(Future::isDone));

        // Each customer of the killed instance may have completed one purchase whose response was lost, so allow for
        // one uncounted item per customer.
        int confirmed = survivorsOrders.get() + victimsOrders.get();
        long sold = STOCK - Long.parseLong(operator.call(webPorts.get(0), "GET /stock/tea"));
        assertThat(sold).isBetween((long) confirmed, (long) confirmed + CUSTOMERS_PER_GROUP);
        assertThat(undecided.call(webPorts.get(1), "GET /cart")).isEqualTo("[\"tea\"]");
    }

    /**
     * Starts a customer who repeatedly fills the cart on one instance and checks out on another, until a request fails.
     */
    private Future<?> shop(int cartPort, int checkoutPort, AtomicInteger orders) {
        return threads.submit(() -> {
            Customer customer = new Customer();
            while (shopping) {
                assertThat(customer.call(cartPort, "GET /products?text=tea")).contains("450");
                customer.call(cartPort, "POST /cart/tea");
                assertThat(customer.call(checkoutPort, "POST /checkout")).contains("\"bought\":[\"tea\"]");
                orders.incrementAndGet();
            }
            return null;
        });
    }

    private static void awaitMoreOrders(AtomicInteger orders, List<Future<?>> customers) throws Exception {
        int enough = orders.get() + ORDERS_PER_PHASE;
        await().atMost(Customer.PATIENCE)
                .until(() -> orders.get() >= enough || customers.stream().anyMatch(Future::isDone));
        for (Future<?> customer : customers) {
            if (customer.isDone()) {
                customer.get(); // Reports the failed request.
            }
        }
    }

    private Process start(int i) throws IOException {
        String seeds = nodePorts.stream().map(port -> "127.0.0.1:" + port).collect(Collectors.joining(","));
        Process process = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-Xmx256m",
                        "-XX:TieredStopAtLevel=1",
                        "-XX:+UseSerialGC",
                        "-jar",
                        Path.of("target/shop-app.jar").toAbsolutePath().toString(),
                        "--spring.profiles.active=cluster",
                        "--instance=" + (i + 1),
                        "--server.port=" + webPorts.get(i),
                        "--elastickv.port=" + nodePorts.get(i),
                        "--elastickv.seeds=" + seeds,
                        // A busy build machine can stall a process for longer than the default timeout.
                        "--elastickv.request-timeout=" + System.getProperty("shop.request-timeout", "60s"),
                        "--shop.inventory-cron=* * * * * *",
                        "--shop.inventory-pause=0s")
                .directory(directory.toFile())
                .redirectErrorStream(true)
                .redirectOutput(logOf(i).toFile())
                .start();
        processes.add(process);
        return process;
    }

    private Path logOf(int i) {
        return directory.resolve("log-" + (i + 1));
    }
}
