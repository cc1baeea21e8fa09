package io.elastickv.cli.internal.jsonl;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.elastickv.api.AsyncKeyValueStore;
import io.elastickv.api.OutcomeUnknownException;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

class JsonLinesImportTest {

    @Test
    @Timeout(60)
    void saysThatItWaitsAndThenWhereItStopped(@TempDir Path directory) throws IOException {
        Path file = Files.writeString(directory.resolve("entries"), "\n{\"key\":\"k\",\"value\":\"v\"}");
        CompletableFuture<Object> write = new CompletableFuture<>();
        AsyncKeyValueStore silent = (AsyncKeyValueStore) Proxy.newProxyInstance(
                getClass().getClassLoader(),
                new Class<?>[] {AsyncKeyValueStore.class},
                (store, method, arguments) -> method.getName().equals("put") ? write : store);
        List<String> notices = new ArrayList<>();
        JsonLinesImport run = new JsonLinesImport(silent, false, Duration.ofHours(1), totals -> {}, notice -> {
            notices.add(notice);
            write.completeExceptionally(new OutcomeUnknownException("no answer", new IOException()));
        });

        assertThatThrownBy(() -> run.run(file))
                .hasMessageContainingAll("stopped at line 2", "0 imported", "repeat the command");
        assertThat(notices).singleElement().asString().contains("line 2", "--within");
    }
}
