package io.elastickv.jcache.internal.hibernate;

import java.util.ArrayList;
import java.util.List;
import org.hibernate.event.service.spi.EventListenerGroup;
import org.hibernate.event.spi.RefreshContext;
import org.hibernate.event.spi.RefreshEvent;
import org.hibernate.event.spi.RefreshEventListener;

/** Tells the {@link SessionLocks} when a session refreshes an entity. To a region, a refresh looks like a delete. */
record Refreshes(List<RefreshEventListener> standard) implements RefreshEventListener {
    static void wrap(EventListenerGroup<RefreshEventListener> group) {
        List<RefreshEventListener> standard = new ArrayList<>();
        group.fireEventOnEachListener(standard, (listener, all) -> all.add(listener));
        group.clearListeners();
        group.appendListener(new Refreshes(standard));
    }

    @Override
    public void onRefresh(RefreshEvent event) {
        SessionLocks.of(event.getSession()).refresh(() -> standard.forEach(listener -> listener.onRefresh(event)));
    }

    /** Handles a cascade, which runs within the other method. */
    @Override
    public void onRefresh(RefreshEvent event, RefreshContext refreshed) {
        standard.forEach(listener -> listener.onRefresh(event, refreshed));
    }
}
