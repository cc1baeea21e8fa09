package io.elastickv.embedded.internal.node.base;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.api.ClusterEvent;
import io.elastickv.api.ClusterListener;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;

class EventDispatcherTest {

    private static final class Listener implements ClusterListener {
        final List<String> told = new ArrayList<>();

        @Override
        public void onEvent(ClusterEvent event) {
            told.add(((ClusterEvent.NodeReachable) event).node());
        }
    }

    @Test
    void aRefusalOfTheExecutorLosesItsEventsAndNotTheLaterOnes() {
        AtomicBoolean refuses = new AtomicBoolean(true);
        EventDispatcher dispatcher = new EventDispatcher(task -> {
            if (refuses.get()) {
                throw new RejectedExecutionException("full");
            }
            task.run();
        });
        Listener listener = new Listener();
        dispatcher.add(listener);
        dispatcher.fire(new ClusterEvent.NodeReachable("lost"));
        refuses.set(false);
        dispatcher.fire(new ClusterEvent.NodeReachable("n2"));
        assertThat(listener.told).containsExactly("n2");
    }

    @Test
    void aListenerThatIsBehindDelaysNoOtherListenerAndMissesOnlyTheOldestEvents() {
        ArrayDeque<Runnable> tasks = new ArrayDeque<>();
        EventDispatcher dispatcher = new EventDispatcher(tasks::add);
        Listener slow = new Listener();
        Listener fast = new Listener();
        dispatcher.add(slow);
        dispatcher.add(fast);
        for (int i = 0; i <= EventDispatcher.MAX_WAITING_EVENTS; i++) {
            dispatcher.fire(new ClusterEvent.NodeReachable("n" + i));
            tasks.removeLast().run();
        }
        assertThat(fast.told).hasSize(EventDispatcher.MAX_WAITING_EVENTS + 1);
        assertThat(slow.told).isEmpty();
        tasks.remove().run();
        assertThat(slow.told).isEqualTo(fast.told.subList(1, fast.told.size()));
    }

    @Test
    void aListenerThatThrowsACheckedExceptionGetsTheFollowingEvents() {
        EventDispatcher dispatcher = new EventDispatcher(Runnable::run);
        Listener listener = new Listener();
        dispatcher.add(event -> {
            listener.onEvent(event);
            EventDispatcherTest.<RuntimeException>raise(new IOException("on purpose"));
        });
        dispatcher.fire(new ClusterEvent.NodeReachable("n1"), new ClusterEvent.NodeReachable("n2"));
        assertThat(listener.told).containsExactly("n1", "n2");
    }

    @SuppressWarnings("unchecked")
    private static <E extends Throwable> void raise(Throwable failure) throws E {
        throw (E) failure;
    }

    @Test
    void anEventForOneListenerReachesNoOtherListener() {
        EventDispatcher dispatcher = new EventDispatcher(Runnable::run);
        Listener early = new Listener();
        Listener late = new Listener();
        dispatcher.add(early);
        dispatcher.add(late);
        dispatcher.fireTo(late, new ClusterEvent.NodeReachable("n1"));
        assertThat(early.told).isEmpty();
        assertThat(late.told).containsExactly("n1");
    }

    @Test
    void nothingComesBetweenEventsThatAreFiredTogether() {
        EventDispatcher dispatcher = new EventDispatcher(Runnable::run);
        ClusterEvent first = new ClusterEvent.NodeReachable("first");
        Listener listener = new Listener();
        dispatcher.add(listener);
        dispatcher.add(event -> {
            if (event.equals(first)) {
                dispatcher.fire(new ClusterEvent.NodeReachable("other"));
            }
        });
        dispatcher.fire(first, new ClusterEvent.NodeReachable("second"));
        assertThat(listener.told).containsExactly("first", "second", "other");
    }
}
