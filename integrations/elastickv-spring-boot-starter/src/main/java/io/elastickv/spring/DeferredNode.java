package io.elastickv.spring;

import io.elastickv.api.DistributedMap;
import io.elastickv.api.ElastickvNode;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.support.AopUtils;
import org.springframework.util.ReflectionUtils;

/**
 * A stand-in that delays the start of the real node during a training run. In a training run, Spring starts the
 * application context and then halts the JVM. Thread-safe.
 *
 * <p>A call that only returns another API object, such as a map or a lock, is recorded and starts no node. The first
 * call that needs a real answer starts a node and replays the recorded calls in order.
 */
final class DeferredNode {
    private final Queue<View> recorded = new ArrayDeque<>();

    private DeferredNode() {}

    static ElastickvNode of(String name, Supplier<ElastickvNode> starter) {
        return (ElastickvNode) new DeferredNode().defer(ElastickvNode.class, name, starter::get);
    }

    private synchronized Object defer(Class<?> type, @Nullable String name, Call call) {
        View view = new View(type, name, call);
        recorded.add(view);
        return Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, view);
    }

    private synchronized void replay() throws Throwable {
        for (View view = recorded.peek(); view != null; view = recorded.peek()) {
            view.target = view.call.run();
            recorded.remove();
        }
    }

    private static @Nullable Object unwrap(@Nullable Object value) {
        return value != null
                        && Proxy.isProxyClass(value.getClass())
                        && Proxy.getInvocationHandler(value) instanceof View view
                ? view.target
                : value;
    }

    private interface Call {
        @Nullable
        Object run() throws Throwable;
    }

    private final class View implements InvocationHandler {
        private final Class<?> type;
        private final @Nullable String name;
        private final Call call;
        private volatile @Nullable Object target;

        View(Class<?> type, @Nullable String name, Call call) {
            this.name = name;
            this.type = type;
            this.call = call;
        }

        @Override
        @SuppressWarnings("ReferenceEquality") // A view is equal only to itself.
        public @Nullable Object invoke(Object proxy, Method method, Object @Nullable [] given) throws Throwable {
            Object[] arguments = given == null ? new Object[0] : given;
            if (ReflectionUtils.isEqualsMethod(method)) {
                return proxy == arguments[0];
            } else if (ReflectionUtils.isHashCodeMethod(method)) {
                return System.identityHashCode(proxy);
            } else if (ReflectionUtils.isToStringMethod(method)) {
                return "Deferred " + type.getSimpleName();
            } else if (name != null && method.getName().equals("name")) {
                return name;
            }
            if (target == null) {
                Class<?> result = method.getReturnType();
                if (result.isInterface()
                        && !result.isSealed()
                        && result.getPackageName().equals(ElastickvNode.class.getPackageName())) {
                    return defer(result, nameOf(result, arguments), () -> forward(method, arguments));
                }
                if (method.getName().equals("close")) {
                    return null;
                }
            }
            replay();
            return forward(method, arguments);
        }

        /**
         * Returns the name of the map that an intercepted call would return, or null if the call returns no map. Until
         * the real node starts, such a call returns a proxy instead of the map. Knowing the name lets the proxy answer
         * {@code name()} without starting the node.
         */
        private @Nullable String nameOf(Class<?> result, Object[] arguments) {
            if (result != DistributedMap.class) {
                return null;
            }
            return type == ElastickvNode.class ? (String) arguments[0] : type == result ? name : null;
        }

        private @Nullable Object forward(Method method, Object[] arguments) throws Throwable {
            @Nullable Object[] real = new Object[arguments.length];
            for (int i = 0; i < real.length; i++) {
                real[i] = unwrap(arguments[i]);
            }
            return AopUtils.invokeJoinpointUsingReflection(target, method, real);
        }
    }
}
