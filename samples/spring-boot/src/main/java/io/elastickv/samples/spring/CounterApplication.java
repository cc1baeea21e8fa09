package io.elastickv.samples.spring;

import io.elastickv.api.Bytes;
import io.elastickv.api.KeyValueStore;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RestController;

/**
 * A web application with shared counters. Each request is counted exactly once, regardless of which instance handles
 * it.
 */
@SpringBootApplication
@RestController
public class CounterApplication {

    private final KeyValueStore store;

    CounterApplication(KeyValueStore store) {
        this.store = store;
    }

    @PostMapping("/counters/{name}")
    long increment(@PathVariable String name) {
        return store.increment(Bytes.utf8(name), 1);
    }

    public static void main(String[] args) {
        SpringApplication.run(CounterApplication.class, args);
    }
}
