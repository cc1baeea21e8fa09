package io.elastickv.jgroupsraft.internal.channel;

import java.io.Serializable;
import java.util.Collection;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import javax.management.Attribute;
import javax.management.AttributeList;
import javax.management.MBeanException;
import javax.management.ReflectionException;
import org.jgroups.jmx.ResourceDMBean;
import org.jspecify.annotations.Nullable;

/**
 * JGroups' MBean for a protocol, changed to return only results that a remote JMX client can receive. Operations such
 * as {@code addServer} return a future, which is not serializable. This MBean therefore waits for the future and
 * returns its outcome. Other values that a client could not read are converted to text.
 */
final class RemotableMBean extends ResourceDMBean {
    private static final long OPERATION_SECONDS = 60;

    RemotableMBean(Object resource) {
        super(resource);
    }

    @Override
    public @Nullable Object getAttribute(String name) {
        return remotable(super.getAttribute(name));
    }

    @Override
    public AttributeList getAttributes(String[] names) {
        AttributeList values = new AttributeList();
        for (Attribute attribute : super.getAttributes(names).asList()) {
            values.add(new Attribute(attribute.getName(), remotable(attribute.getValue())));
        }
        return values;
    }

    @Override
    public @Nullable Object invoke(String name, Object @Nullable [] arguments, String @Nullable [] signature)
            throws MBeanException, ReflectionException {
        Object result = super.invoke(name, arguments, signature == null ? new String[0] : signature);
        if (!(result instanceof CompletableFuture<?> future)) {
            return remotable(result);
        }
        try {
            return remotable(future.get(OPERATION_SECONDS, TimeUnit.SECONDS));
        } catch (ExecutionException e) {
            throw failure(name + " has failed: " + e.getCause());
        } catch (TimeoutException e) {
            future.cancel(false);
            throw failure(name + " did not finish within " + OPERATION_SECONDS + " s. It may still take effect.");
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw failure(name + " was interrupted. It may still take effect.");
        }
    }

    private static MBeanException failure(String message) {
        return new MBeanException(new IllegalStateException(message), message);
    }

    private static @Nullable Object remotable(@Nullable Object value) {
        if (value instanceof Collection<?> elements) {
            return elements.stream().map(String::valueOf).toList();
        }
        boolean readable = value instanceof Serializable
                && !(value instanceof Map)
                && value.getClass().getClassLoader() == null;
        return value == null || readable ? value : value.toString();
    }
}
