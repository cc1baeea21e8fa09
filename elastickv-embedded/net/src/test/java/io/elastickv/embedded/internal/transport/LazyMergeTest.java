package io.elastickv.embedded.internal.transport;

import static java.net.InetAddress.getLoopbackAddress;
import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.embedded.internal.common.Slowdown;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.jgroups.Address;
import org.jgroups.Event;
import org.jgroups.Message;
import org.jgroups.View;
import org.jgroups.ViewId;
import org.jgroups.protocols.PingData;
import org.jgroups.stack.IpAddress;
import org.jgroups.stack.Protocol;
import org.jgroups.util.UUID;
import org.jgroups.util.Util;
import org.junit.jupiter.api.Test;

class LazyMergeTest {

    private boolean complete = true;
    private final Slowdown slowdown = new Slowdown();
    private final LazyMerge merge = new LazyMerge(() -> complete, slowdown);

    private long searchesIn(int turns) {
        return IntStream.range(0, turns).filter(turn -> merge.takesTurn()).count();
    }

    @Test
    void searchesAreRareWhileTheViewIsComplete() {
        assertThat(searchesIn(600)).isEqualTo(3 + 10);
        complete = false;
        assertThat(searchesIn(20)).isEqualTo(20);
    }

    @Test
    void aSlowNodeSearchesLessOften() {
        complete = false;
        Slowdown.Meter loop = slowdown.newMeter();
        for (long second = 0; second < 100; second++) {
            loop.record(1_000_000_000, second * 1_000_000_000);
        }

        assertThat(searchesIn(100)).isEqualTo(100 / Slowdown.MAX_FACTOR);
    }

    @Test
    void aMemberReceivesTheViewOnceInEachTurn() {
        List<Address> receivers = new ArrayList<>();
        UUID self = UUID.randomUUID();
        merge.setAddress(self);
        // A view event would also start the timers, which need a whole channel.
        Util.setField(Util.getField(LazyMerge.class, "view"), merge, View.create(self, 1, self));
        merge.setDownProtocol(new Protocol() {
            @Override
            public Object down(Message message) {
                return receivers.add(message.getDest());
            }

            @Override
            public Object down(Event event) {
                return null;
            }
        });
        PingData member = new PingData(UUID.randomUUID(), true, "other", new IpAddress(getLoopbackAddress(), 1));

        merge.sendInfoMessage(member);
        merge.sendInfoMessage(member);
        assertThat(receivers).containsExactly(member.getPhysicalAddr());

        merge.takesTurn();
        merge.sendInfoMessage(member);
        assertThat(receivers).hasSize(2);
    }

    @Test
    void aMessageFromAnotherViewTriggersSearches() {
        searchesIn(10);
        UUID other = UUID.randomUUID();
        merge.addInfo(other, new ViewId(other, 1), null, null);
        assertThat(searchesIn(10)).isEqualTo(3);
    }
}
