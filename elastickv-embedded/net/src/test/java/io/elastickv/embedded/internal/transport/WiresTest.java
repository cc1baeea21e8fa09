package io.elastickv.embedded.internal.transport;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import org.jgroups.stack.IpAddress;
import org.junit.jupiter.api.Test;

final class WiresTest {

    private final AtomicInteger attempts = new AtomicInteger();
    private final NodeTcp tcp = new NodeTcp(null, null);

    private final LinkContext context = proxy(LinkContext.class, name -> switch (name) {
        case "nodeName" -> "n1";
        case "tcp" -> tcp;
        case "headerBytes", "maxOutboxBytes", "maxItemBytes" -> 100;
        case "nanos" -> 1L;
        case "mayReach" -> true;
        case "thread" ->
            new Thread(() -> {}) {
                @Override
                public synchronized void start() {
                    attempts.incrementAndGet();
                    throw new OutOfMemoryError("unable to create native thread");
                }
            };
        default -> throw new UnsupportedOperationException(name);
    });

    private interface Answers {
        Object to(String method);
    }

    private static <T> T proxy(Class<T> type, Answers answers) {
        return type.cast(Proxy.newProxyInstance(
                type.getClassLoader(),
                new Class<?>[] {type},
                (proxy, method, arguments) -> answers.to(method.getName())));
    }

    /**
     * The failure detector's thread opens the fast connection to a peer. If opening fails, the failure detector must
     * continue with the other peers and retry later.
     */
    @Test
    void failingToStartAThreadOnlyDelaysTheFastConnection() throws Exception {
        Wires wires = new Wires(context, new LinkTable(context));
        Link link = new Link(new IpAddress("127.0.0.1", 40_000), false, context);
        link.reachable = true;
        try (WireLoop loop = new WireLoop(null, wires)) {
            loop.runBy(Runnable::run);
            for (int second = 0; second < 10; second++) {
                long now = Duration.ofSeconds(second).toNanos();
                assertThatCode(() -> wires.keep(link, now)).doesNotThrowAnyException();
            }
            assertThat(attempts).hasValue(1);

            wires.keep(link, Duration.ofSeconds(20).toNanos());

            assertThat(attempts).hasValue(2);
        }
    }
}
