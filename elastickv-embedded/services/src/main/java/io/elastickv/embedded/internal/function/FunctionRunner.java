package io.elastickv.embedded.internal.function;

import io.elastickv.api.Bytes;
import io.elastickv.api.Functions;
import io.elastickv.api.OverloadedException;
import io.elastickv.api.Transaction;
import io.elastickv.api.UnavailableException;
import io.elastickv.api.UnsafeBytes;
import io.elastickv.embedded.internal.client.Store;
import io.elastickv.embedded.internal.client.call.ApiMapping;
import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.common.Futures;
import io.elastickv.embedded.internal.transaction.Bookkeeping;
import io.elastickv.embedded.internal.transaction.CallExecutor;
import io.elastickv.embedded.internal.transaction.KeyEntry;
import io.elastickv.embedded.internal.transaction.TransactionalMap;
import io.elastickv.embedded.internal.transport.Responder;
import java.nio.ByteBuffer;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Holds the functions that are registered on this node, and runs calls of them. Thread-safe. */
final class FunctionRunner {

    private static final Logger LOG = LoggerFactory.getLogger(FunctionRunner.class);

    final Map<String, Functions.KeyFunction> keyFunctions = new ConcurrentHashMap<>();
    final Map<String, Functions.TransactionFunction> transactionFunctions = new ConcurrentHashMap<>();

    private final Store store;
    private final CallExecutor executor;
    private final Executor threads;
    private final TransactionalMap.Finder maps;

    FunctionRunner(Store store, CallExecutor executor, Executor threads, TransactionalMap.Finder maps) {
        this.maps = maps;
        this.store = store;
        this.executor = executor;
        this.threads = threads;
    }

    boolean canRun(FunctionRequest request) {
        return (request.transactional() ? transactionFunctions : keyFunctions).containsKey(request.name());
    }

    /**
     * Runs a call for which {@link #canRun} is true. The future completes on any thread.
     *
     * @param blocking whether a thread of this node waits for the result
     */
    CompletableFuture<FunctionAnswer> run(FunctionRequest request, boolean blocking) {
        boolean contended = request.transactional() && executor.isContended(request.keys());
        return executor.callFunction(
                        store.until(store.nanoTime() + request.timeoutNanos()),
                        request.keys(),
                        request.id(),
                        transaction -> apply(request, transaction),
                        request.argument().length(),
                        request.internal(),
                        threads,
                        blocking)
                .thenApply(result -> FunctionAnswer.of(result, contended));
    }

    /** Removes stored results in the background. If that fails, the results stay until they expire. */
    void trim(CallChannels.StoredResults results) {
        Futures.ignore(executor.trimResults(store, results.slot(), results.id(), threads), "removing stored results");
    }

    private Bytes apply(FunctionRequest request, Transaction transaction) {
        if (!request.internal()) { // Redis commands define the expiry of their keys themselves.
            Bookkeeping.applyPolicies(transaction, maps);
        }
        try {
            Bytes result = request.transactional()
                    ? Objects.requireNonNull(transactionFunctions.get(request.name()))
                            .apply(transaction, request.keys(), request.argument())
                    : Objects.requireNonNull(keyFunctions.get(request.name()))
                            .apply(new KeyEntry(transaction, request.keys().get(0)), request.argument());
            ApiMapping.checkValue(Objects.requireNonNull(result, "the function returned null"));
            return result;
        } catch (Throwable e) { // Functions written in other JVM languages can throw checked exceptions.
            boolean mayRead =
                    request.transactional() || maps.mapOf(request.keys().get(0)) != null;
            if (mayRead && (e instanceof UnavailableException || e instanceof OverloadedException)) {
                throw e; // A read of a key or a policy has failed, which is not the function's fault.
            }
            LOG.debug("function {} threw an exception", request.name(), e);
            throw ApiMapping.invalid("function " + request.name() + " has thrown " + e);
        }
    }

    /** Serves a call from another node. */
    void serve(ByteBuffer payload, Responder responder) {
        FunctionRequest request = ByteReader.decodeNext("a call", payload, FunctionRequest::read);
        Consumer<FunctionAnswer> reply = answer -> responder.reply(answer.header(), UnsafeBytes.array(answer.body()));
        if (canRun(request)) {
            Futures.consume(run(request, false), reply, failure -> reply.accept(FunctionAnswer.of(failure)));
        } else {
            reply.accept(FunctionAnswer.of(FunctionAnswer.Outcome.NOT_REGISTERED, ""));
        }
    }
}
