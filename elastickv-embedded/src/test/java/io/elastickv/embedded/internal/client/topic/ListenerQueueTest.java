package io.elastickv.embedded.internal.client.topic;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.api.Bytes;
import io.elastickv.api.internal.Message;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import org.junit.jupiter.api.Test;

class ListenerQueueTest {
    private final Queue<Runnable> tasks = new ArrayDeque<>();
    private final List<String> events = new ArrayList<>();
    private final ListenerQueue queue = new ListenerQueue(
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
    void theMessageAfterAFailureIsDelivered() {
        offer("not a number", Bytes.empty());
        offer("2", Bytes.empty());
        assertThat(run()).containsExactly("error", "message 2");
    }
}
