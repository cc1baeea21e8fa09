package io.elastickv.embedded.internal.simulation;

import io.elastickv.api.Bytes;
import io.elastickv.api.Functions;
import io.elastickv.api.Transaction;
import io.elastickv.embedded.internal.client.Store;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import java.util.function.Function;

/** Runs a transaction body through a randomly chosen form of the API, so that all forms contend with each other. */
final class TransactionCalls {

    /** The registered function. Its argument is the position of a body in {@link #bodies}. */
    private static final String FUNCTION = "body";

    private enum Form {
        BLOCKING,
        BLOCKING_WITH_KEYS,
        ASYNC,
        ASYNC_WITH_KEYS,
        FUNCTION,
        ASYNC_FUNCTION
    }

    private final ServiceRun run;
    private final SplittableRandom random;
    private final List<Form> forms = new ArrayList<>();
    private final List<Function<Transaction, Bytes>> bodies = new ArrayList<>();

    TransactionCalls(ServiceRun run, SplittableRandom random) {
        this.run = run;
        this.random = random;
        // Each seed uses only some forms of the transaction API. Calls of the same form then overlap often, and can be
        // committed together.
        for (int i = 1 + random.nextInt(5); i >= 0; i--) {
            forms.add(Form.values()[random.nextInt(Form.values().length)]);
        }
    }

    void register(ClientLayer client) {
        client.functions.registerTransaction(
                FUNCTION,
                (tx, keys, argument) ->
                        bodies.get(Integer.parseInt(argument.toUtf8())).apply(tx));
    }

    /**
     * Starts a transaction that uses only the given keys. If bodies may block, the call sometimes declares only the
     * first key.
     */
    void start(ServiceCall call, List<Bytes> keys, Function<Transaction, Bytes> body, Consumer<Bytes> onSuccess) {
        List<Bytes> declared = run.plan.blockingBodies && random.nextInt(3) == 0 ? keys.subList(0, 1) : keys;
        start(forms.get(random.nextInt(forms.size())), call, declared, body, onSuccess);
    }

    /** Starts a transaction whose body reads more than the declared keys, and therefore blocks. */
    void startBlocking(
            ServiceCall call, List<Bytes> declared, Function<Transaction, Bytes> body, Consumer<Bytes> onSuccess) {
        Form form = forms.get(random.nextInt(forms.size()));
        boolean mayBlock = run.plan.blockingBodies || form == Form.BLOCKING_WITH_KEYS || form == Form.ASYNC;
        start(mayBlock ? form : Form.BLOCKING, call, declared, body, onSuccess);
    }

    private void start(
            Form form,
            ServiceCall call,
            List<Bytes> keys,
            Function<Transaction, Bytes> body,
            Consumer<Bytes> onSuccess) {
        run.trace(() -> "  as " + form + " with " + keys.size() + " declared keys");
        Function<Transaction, Bytes> counted = tx -> {
            call.bodyRuns();
            return body.apply(tx);
        };
        Store store = call.client.store;
        switch (form) {
            case BLOCKING -> call.blocking(() -> store.blocking().transact(counted), onSuccess);
            case BLOCKING_WITH_KEYS -> call.blocking(() -> store.blocking().transact(keys, counted), onSuccess);
            case ASYNC -> call.async(() -> store.async().transact(counted), onSuccess);
            case ASYNC_WITH_KEYS -> call.async(() -> store.async().transact(keys, counted), onSuccess);
            case FUNCTION, ASYNC_FUNCTION -> {
                Functions functions = call.client.functions;
                Bytes argument = Workload.bytes(bodies.size());
                bodies.add(counted);
                Consumer<Bytes> noted = onSuccess.andThen(result -> call.noteFunctionResult());
                if (form == Form.FUNCTION) {
                    call.blocking(() -> functions.transact(FUNCTION, keys, argument), noted);
                } else {
                    call.async(() -> functions.transactAsync(FUNCTION, keys, argument), noted);
                }
            }
        }
    }
}
