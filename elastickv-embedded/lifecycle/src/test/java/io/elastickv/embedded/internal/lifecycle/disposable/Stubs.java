package io.elastickv.embedded.internal.lifecycle.disposable;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;

/** Implements the few methods of an interface that a test needs. */
final class Stubs {

    private Stubs() {}

    static <T> T of(Class<T> type, InvocationHandler handler) {
        return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, handler));
    }
}
