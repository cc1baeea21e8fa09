package io.elastickv.redis.internal.command;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.api.Bytes;
import io.elastickv.api.Expiry;
import io.elastickv.api.KeyInfo;
import io.elastickv.api.Limits;
import io.elastickv.api.Transaction;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class OverlayTest {

    @Test
    void theValuesThatATrialRunHasReadAreFetchedTogetherUpToTheLimit() {
        List<Bytes> keys =
                IntStream.range(0, 6).mapToObj(i -> Bytes.utf8("k" + i)).toList();
        Overlay trial = new Overlay(null, List.of(), 0);
        trial.delete(keys.get(0));
        trial.put(keys.get(1), Bytes.empty(), Expiry.never());
        keys.subList(1, 6).forEach(trial::get);
        List<Object> fetched = new ArrayList<>();
        Transaction transaction = (Transaction) Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {Transaction.class}, (proxy, method, arguments) -> {
                    if (method.getName().equals("metadata")) {
                        return Optional.of(
                                new KeyInfo(1, Limits.MAX_RESULT_BYTES / 4, Optional.empty(), Optional.empty()));
                    }
                    fetched.add(arguments[0]);
                    return Map.of();
                });

        new Overlay(transaction, keys, 0).prefetchValues(trial.keysOfReadValues());

        assertThat(fetched).containsExactly(keys.subList(2, 5));
    }
}
