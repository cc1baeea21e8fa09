package io.elastickv.benchmarks.meeting;

import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.LongFunction;
import software.amazon.awssdk.core.interceptor.Context;
import software.amazon.awssdk.core.interceptor.ExecutionAttributes;
import software.amazon.awssdk.core.interceptor.ExecutionInterceptor;
import software.amazon.awssdk.core.interceptor.SdkExecutionAttribute;

/** Counts the HTTP requests of an S3 client, including its retries. Thread-safe. */
final class S3Traffic implements ExecutionInterceptor {
    private final Map<String, Long> requests = new TreeMap<>();
    private long uploadedBytes;
    private long startNanos = System.nanoTime();

    @Override
    public synchronized void beforeTransmission(Context.BeforeTransmission context, ExecutionAttributes attributes) {
        String operation = attributes.getAttribute(SdkExecutionAttribute.OPERATION_NAME);
        // The nodes poll this record whether or not they ship a log.
        boolean membership = context.httpRequest().encodedPath().endsWith("/records/cluster");
        requests.merge(membership ? operation + " of cluster" : operation, 1L, Long::sum);
        uploadedBytes += context.httpRequest()
                .firstMatchingHeader("Content-Length")
                .map(Long::parseLong)
                .orElse(0L);
    }

    synchronized void reset() {
        requests.clear();
        uploadedBytes = 0;
        startNanos = System.nanoTime();
    }

    synchronized long uploadedBytes() {
        return uploadedBytes;
    }

    /** Describes the requests per second since the last reset, in all and for each operation. */
    synchronized String describeRates() {
        double seconds = (System.nanoTime() - startNanos) / 1e9;
        LongFunction<String> rate = count -> String.format(Locale.ROOT, "%.2f", count / seconds);
        Map<String, String> rates = new TreeMap<>();
        requests.forEach((operation, count) -> rates.put(operation, rate.apply(count)));
        return rate.apply(requests.values().stream().reduce(0L, Long::sum)) + " " + rates;
    }
}
