package io.elastickv.redis;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.api.AsyncKeyValueStore;
import io.elastickv.api.ElastickvNode;
import java.io.IOException;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;

/** Tests the adapter on an application's own wrapper of a node, whose store has no asynchronous transactions. */
@Timeout(120)
@ExtendWith(SharedNode.class)
class RedisOnWrappedNodeTest {

    private static <T> T wrap(Class<T> type, T target) {
        InvocationHandler handler = (proxy, method, arguments) -> {
            if (method.getName().equals("transact")) {
                return InvocationHandler.invokeDefault(proxy, method, arguments);
            }
            try {
                Object result = method.invoke(target, arguments);
                return result instanceof AsyncKeyValueStore store ? wrap(AsyncKeyValueStore.class, store) : result;
            } catch (InvocationTargetException e) {
                throw e.getCause();
            }
        };
        return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, handler));
    }

    @Test
    void commandsThatNeedATransactionWork() throws IOException {
        try (RedisAdapter adapter = RedisAdapter.builder(wrap(ElastickvNode.class, SharedNode.node()))
                        .bind("127.0.0.1", 0)
                        .timeout(SharedNode.TIMEOUT)
                        .start();
                RawClient client = new RawClient(adapter.address())) {
            assertThat(client.inline("APPEND k 1")).isEqualTo(":1\r\n");
            assertThat(client.inline("TYPE k")).isEqualTo("+string\r\n");
            client.inline("MULTI");
            client.inline("INCR k");
            client.inline("GETDEL k");
            assertThat(client.inline("EXEC")).isEqualTo("*2\r\n:2\r\n$1\r\n2\r\n");
        }
    }
}
