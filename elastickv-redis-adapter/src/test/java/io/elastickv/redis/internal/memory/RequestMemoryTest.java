package io.elastickv.redis.internal.memory;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class RequestMemoryTest {
    private static final long MIB = 1 << 20;

    private final RequestMemory memory = new RequestMemory(4 * MIB, 8 * MIB);
    private final List<String> resumed = new ArrayList<>();

    private RequestMemory.Account account(String name) {
        return memory.newAccount(() -> resumed.add(name));
    }

    @Test
    void largeCommandsExceedTheLimitOneAtATimeInTheOrderOfArrival() {
        RequestMemory.Account first = account("first");
        RequestMemory.Account second = account("second");
        RequestMemory.Account third = account("third");
        assertThat(first.mayReceive(10 * MIB)).isTrue();
        assertThat(second.mayReceive(10 * MIB)).isFalse();
        assertThat(third.mayReceive(10 * MIB)).isFalse();
        assertThat(account("small").mayReceive(1000)).isTrue();

        first.add(10 * MIB);
        first.received();
        assertThat(resumed).as("the first command is still running").isEmpty();

        first.add(-10 * MIB);
        assertThat(resumed).containsExactly("second");
        assertThat(second.mustWait()).isFalse();
        assertThat(third.mustWait()).isTrue();
    }

    @Test
    void halfReceivedCommandsDoNotBlockEachOther() {
        RequestMemory.Account first = account("first");
        RequestMemory.Account second = account("second");
        assertThat(first.mayReceive(2 * MIB)).isTrue();
        assertThat(second.mayReceive(2 * MIB)).isTrue();
        assertThat(first.mayReceive(3 * MIB)).isTrue();
        assertThat(second.mayReceive(5 * MIB)).isFalse();
        assertThat(first.mayReceive(9 * MIB)).isTrue();

        first.received();
        assertThat(second.mayReceive(5 * MIB)).isTrue();
    }

    @Test
    void aLargeCommandThatArrivesSlowlyDoesNotDelayCommandsThatFit() {
        assertThat(account("slow").mayReceive(10 * MIB)).isTrue();
        assertThat(account("large").mayReceive(10 * MIB)).isFalse();
        RequestMemory.Account first = account("first");
        assertThat(first.mayReceive(3 * MIB)).isTrue();
        assertThat(account("second").mayReceive(3 * MIB)).isFalse();

        first.received();
        assertThat(resumed).containsExactly("second");
    }

    @Test
    void oneClientAtATimeMayKeepTwiceTheLimit() {
        RequestMemory.Account first = account("first");
        account("small").keep(100_000);
        assertThat(first.mayKeep(16 * MIB)).isTrue();
        first.keep(16 * MIB);
        assertThat(first.mayKeep(1)).isFalse();
        assertThat(account("second").mayKeep(16 * MIB)).isFalse();
    }

    @Test
    void aClientThatKeepsMuchLeavesRoomForSmallTransactions() {
        RequestMemory.Account greedy = account("greedy");
        greedy.keep(16 * MIB);
        account("other").keep(MIB);
        assertThat(account("large").mayKeep(100_000)).isFalse();
        assertThat(account("small").mayKeep(1000)).isTrue();

        greedy.keep(0);
        assertThat(account("large").mayKeep(100_000)).isTrue();
    }
}
