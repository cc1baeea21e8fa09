package io.elastickv.embedded.internal.shared;

import org.jspecify.annotations.Nullable;

/**
 * Marks the thread that serves a request for the status page. That page matters most during an outage, so its requests
 * must not depend on the cluster's sessions (ADR 0108).
 */
public final class StatusRequest implements AutoCloseable {
    private static final ThreadLocal<@Nullable StatusRequest> CURRENT = new ThreadLocal<>();

    private StatusRequest() {}

    /** Marks the current thread until the result is closed. */
    public static StatusRequest begin() {
        StatusRequest request = new StatusRequest();
        CURRENT.set(request);
        return request;
    }

    public static boolean isCurrent() {
        return CURRENT.get() != null;
    }

    @Override
    public void close() {
        CURRENT.remove();
    }
}
