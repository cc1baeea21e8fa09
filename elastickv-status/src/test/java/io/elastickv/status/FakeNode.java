package io.elastickv.status;

import io.elastickv.api.Automation;
import io.elastickv.api.ClusterAdmin;
import io.elastickv.api.ClusterLoads;
import io.elastickv.api.ClusterView;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.KeySlot;
import io.elastickv.api.PlanInfo;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;

/**
 * A fake node of an empty cluster. A test can replace the answers of the node's methods. Any method that would change
 * the cluster throws an exception.
 */
final class FakeNode {

    private final Map<String, Callable<?>> answers = new ConcurrentHashMap<>();
    private final List<String> calls = new CopyOnWriteArrayList<>();

    FakeNode() {
        answer("name", () -> "n0");
        answer("cluster", () -> proxy(ClusterView.class));
        answer("admin", () -> proxy(ClusterAdmin.class));
        answer("clusterId", () -> "0123");
        answer("replicationFactor", () -> 3);
        answer("automation", () -> Automation.ALL);
        answer("slotLoads", () -> new double[KeySlot.COUNT]);
        answer("loads", () -> new ClusterLoads(Instant.EPOCH, List.of(), List.of()));
        answer("plan", () -> new PlanInfo(List.of(), List.of(), "", Automation.ALL));
        for (String method : List.of("nodes", "shards", "operations", "maps", "collections", "locks", "memory")) {
            answer(method, List::of);
        }
    }

    /** Sets the behavior of the methods with the given name. */
    void answer(String method, Callable<?> answer) {
        answers.put(method, answer);
    }

    /** Returns how often the methods with the given name have been called. */
    int calls(String method) {
        return Collections.frequency(calls, method);
    }

    ElastickvNode node() {
        return proxy(ElastickvNode.class);
    }

    private <T> T proxy(Class<T> type) {
        InvocationHandler handler = (proxy, method, arguments) -> {
            calls.add(method.getName());
            Callable<?> answer = answers.get(method.getName());
            return answer != null ? answer.call() : InvocationHandler.invokeDefault(proxy, method, arguments);
        };
        return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, handler));
    }
}
