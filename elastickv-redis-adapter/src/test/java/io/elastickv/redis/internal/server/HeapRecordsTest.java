package io.elastickv.redis.internal.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.embedded.EmbeddedChannel;
import org.junit.jupiter.api.Test;

class HeapRecordsTest {

    @Test
    void aLargeReplyMayWaitForAClientButShortRecordsDoNotPileUp() {
        EmbeddedChannel channel = new EmbeddedChannel(new HeapRecords());
        OutputLimits.apply(channel, false);
        writeUnread(channel, 16 * 1024);
        assertThat(channel.isOpen()).isTrue();
        writeUnread(channel, 40);
        assertThat(channel.isOpen()).isFalse();
    }

    private static void writeUnread(Channel channel, int recordBytes) {
        for (int i = 0; i < 50; i++) {
            var unused = channel.write(Unpooled.wrappedBuffer(new byte[recordBytes]));
        }
    }
}
