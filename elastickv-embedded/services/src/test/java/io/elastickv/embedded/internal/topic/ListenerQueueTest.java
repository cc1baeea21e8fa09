package io.elastickv.embedded.internal.topic;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.api.Bytes;
import io.elastickv.embedded.internal.shared.Backlog;
import io.elastickv.embedded.internal.shared.Message;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import org.junit.jupiter.api.Test;

class ListenerQueueTest {
    private final Queue<Runnable> tasks = new ArrayDeque<>();
    private final List<String> events = new ArrayList<>();
    private final Backlog backlog = new Backlog(20 << 20);
    private final ListenerQueue queue = new ListenerQueue(
            backlog,
            tasks::add,
            message ->
                    events.add("message " + Integer.parseInt(message.channel().toUtf8())),
            failure -> events.add("error"),
            () -> events.add("gap"));

    private void offer(String name, Bytes payload) {
        queue.message(new Message(Message.Kind.PLAIN, Bytes.utf8(name), payload));
    }

    private List<String> run() {
        while (!tasks.isEmpty()) {
            tasks.remove().run();
        }
        return events;
    }

    @Test
    void anOverflowReplacesTheWaitingMessagesByAGap() {
        Bytes megabyte = Bytes.copyOf(new byte[1 << 20]);
        for (int i = 1; i <= 17; i++) {
            offer("" + i, megabyte);
        }
        assertThat(run()).containsExactly("gap", "message 16", "message 17");
    }

    @Test
    void theLongestQueueIsDroppedWhenAllQueuesTogetherExceedTheirLimit() {
        ListenerQueue other = new ListenerQueue(
                backlog, tasks::add, message -> {}, failure -> {}, () -> events.add("gap of the other queue"));
        Bytes megabyte = Bytes.copyOf(new byte[1 << 20]);
        for (int i = 1; i <= 12; i++) {
            offer("" + i, megabyte);
        }
        for (int i = 1; i <= 12; i++) {
            other.message(new Message(Message.Kind.PLAIN, Bytes.empty(), megabyte));
        }
        offer("13", megabyte);
        assertThat(run()).containsExactly("gap", "message 13");
    }

    @Test
    void aMessageInSeveralQueuesCountsOnlyOnce() {
        Message shared = new Message(Message.Kind.PLAIN, Bytes.utf8("1"), Bytes.copyOf(new byte[1 << 20]));
        queue.message(shared);
        for (int i = 0; i < 100; i++) {
            new ListenerQueue(backlog, tasks::add, message -> {}, failure -> {}, () -> events.add("gap"))
                    .message(shared);
        }
        assertThat(run()).containsExactly("message 1");
    }

    @Test
    void theMessageAfterAFailureIsDelivered() {
        offer("not a number", Bytes.empty());
        offer("2", Bytes.empty());
        assertThat(run()).containsExactly("error", "message 2");
    }
}
