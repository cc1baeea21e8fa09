package io.elastickv.cli.internal.redis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class DraftTest {

    @ParameterizedTest
    @ValueSource(
            strings = {
                "ERR the values in one slot are larger than 31457280 bytes in total; request fewer keys at a time",
                "ERR reply of more than 8388608 bytes: ask for fewer elements, or read the collection in parts",
                "ERR the call reads more than 33554432 bytes of collections, which is the limit for this node's heap;"
                        + " work on fewer elements at a time, or increase the heap (-Xmx)"
            })
    void aPageThatANodeRefusesAsTooLargeIsRequestedWithFewerElements(String reply) {
        Draft draft = new Draft(null, new byte[1], 0);

        long accepted = draft.nextPage(count -> {
            if (count > 1) {
                throw new KeyException(reply);
            }
            return count;
        });

        assertThat(accepted).isOne();
        assertThatThrownBy(() -> draft.nextPage(count -> {
                    throw new KeyException(reply);
                }))
                .hasMessage(reply);
    }
}
