package io.elastickv.embedded.internal.servicestate;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.embedded.internal.command.Command;
import io.elastickv.embedded.internal.command.field.ExpiryChange;
import io.elastickv.embedded.internal.command.field.ExpiryRule;
import io.elastickv.embedded.internal.command.field.Precondition;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

final class PendingWritesTest {
    private static final byte[] KEY = {'k'};
    private static final long PREPARED_MILLIS = 1_000;
    private static final Command.Step DELETE = new Command.Delete(KEY, Precondition.ALWAYS, false);

    @Test
    void aPutKeepsTheExpiryThatThePrecedingStepsLeft() {
        assertThat(restore(5_000, put("a", new ExpiryChange.After(10)), put("b", ExpiryChange.KEEP)))
                .containsExactly("b until 1010");
        assertThat(restore(5_000, DELETE, put("b", ExpiryChange.KEEP))).containsExactly("b until 0");
        assertThat(restore(5_000, put("a", new ExpiryChange.At(1)), put("b", ExpiryChange.KEEP)))
                .containsExactly("b until 0");
        assertThat(restore(500, put("b", ExpiryChange.KEEP))).containsExactly("b until 0");
    }

    @Test
    void anExpireStepChangesTheEntryOfTheBackup() {
        assertThat(restore(5_000, expire(9_000, ExpiryRule.ALWAYS))).containsExactly("old until 9000");
        assertThat(restore(5_000, expire(9_000, ExpiryRule.IF_EARLIER))).containsExactly("old until 5000");
        assertThat(restore(5_000, expire(1, ExpiryRule.ALWAYS))).isEmpty();
        assertThat(restore(5_000, DELETE, expire(9_000, ExpiryRule.ALWAYS))).isEmpty();
    }

    private static List<String> restore(long storedExpiry, Command.Step... steps) {
        PendingWrites writes = new PendingWrites(PREPARED_MILLIS);
        List.of(steps).forEach(writes::add);
        List<String> restored = new ArrayList<>();
        writes.visitResult(
                "old".getBytes(UTF_8),
                storedExpiry,
                (key, value, expiry) -> restored.add(new String(value, UTF_8) + " until " + expiry));
        return restored;
    }

    private static Command.Step put(String value, ExpiryChange expiry) {
        return new Command.Put(KEY, value.getBytes(UTF_8), Precondition.ALWAYS, expiry, false);
    }

    private static Command.Step expire(long atMillis, ExpiryRule rule) {
        return new Command.Expire(KEY, new ExpiryChange.At(atMillis), rule);
    }
}
