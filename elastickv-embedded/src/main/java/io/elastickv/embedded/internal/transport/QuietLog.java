package io.elastickv.embedded.internal.transport;

import java.lang.reflect.Field;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import org.jgroups.logging.Log;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Turns the INFO lines of a part of JGroups into DEBUG. "No members discovered: creating cluster as coordinator" reads
 * like a split brain, but is about a view, which decides nothing here. JGroups' own way to change its logs would reach
 * all its other users in the JVM.
 */
final class QuietLog {

    private static final Logger LOG = LoggerFactory.getLogger(QuietLog.class);

    private QuietLog() {}

    /** Replaces the field {@code log} that {@code type} declares; before {@code part} is initialised. */
    static <T> void install(Class<T> type, T part) {
        try {
            Field field = type.getDeclaredField("log");
            field.setAccessible(true);
            Object stock = field.get(part);
            InvocationHandler quiet = (proxy, method, arguments) -> method.getName()
                            .equals("info")
                    ? Log.class.getMethod("debug", method.getParameterTypes()).invoke(stock, arguments)
                    : method.invoke(stock, arguments);
            field.set(part, Proxy.newProxyInstance(Log.class.getClassLoader(), new Class<?>[] {Log.class}, quiet));
        } catch (ReflectiveOperationException | RuntimeException e) {
            LOG.debug("this version of JGroups logs as it likes", e);
        }
    }
}
