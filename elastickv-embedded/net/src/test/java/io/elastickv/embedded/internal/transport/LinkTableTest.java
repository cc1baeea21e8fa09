package io.elastickv.embedded.internal.transport;

import static org.assertj.core.api.Assertions.assertThat;

import java.lang.reflect.Proxy;
import java.util.Map;
import java.util.Objects;
import org.jgroups.stack.IpAddress;
import org.junit.jupiter.api.Test;

final class LinkTableTest {

    private final NodeTcp tcp = new NodeTcp(null, null);

    private final LinkContext context = (LinkContext) Proxy.newProxyInstance(
            LinkContext.class.getClassLoader(),
            new Class<?>[] {LinkContext.class},
            (proxy, method, arguments) -> switch (method.getName()) {
                case "nodeName" -> "n1";
                case "tcp" -> tcp;
                case "headerBytes", "maxOutboxBytes", "maxItemBytes" -> 100;
                case "nanos" -> 1L;
                case "thread" -> new Thread(() -> {}); // sends nothing
                default -> throw new UnsupportedOperationException(method.toString());
            });

    /** The operating system reuses one client's port for another client, which then leaves without sending a frame. */
    @Test
    void nothingIsKeptOfClientsThatHaveGone() throws Exception {
        LinkTable links = new LinkTable(context);
        Link link = Objects.requireNonNull(links.to(new IpAddress("127.0.0.1", 40_000)));
        links.suggest("client-1", link);
        links.suggest("client-2", link);
        assertThat(links.names()).extracting(Map.Entry::getKey).containsExactly("client-1");

        links.remove(link);

        assertThat(links.names()).isEmpty();
    }
}
