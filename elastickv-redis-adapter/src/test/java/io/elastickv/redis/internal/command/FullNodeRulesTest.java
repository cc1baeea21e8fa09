package io.elastickv.redis.internal.command;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.api.Transaction;
import io.elastickv.embedded.internal.shared.FullNode;
import io.elastickv.embedded.internal.shared.NodeInternals;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class FullNodeRulesTest {
    private final CommandTable table = new CommandTable();
    private final CommandSpec pop = table.add("lpop", 2).flags("write");
    private final CommandSpec add = table.add("zadd", 4).flags("write denyoom");
    private final CommandSpec eval = table.add("eval", 3).flags("noscript");
    private final FullNodeRules rules = new FullNodeRules();

    @Test
    void aScriptThatOnlyRemovesIsAlwaysAccepted() {
        script(pop, pop);
        assertThat(exceptions()).containsExactly("allowOnFullNode");
    }

    @Test
    void aScriptThatPopsFirstMayUseTheReserve() {
        script(pop, add);
        assertThat(exceptions()).containsExactly("allowReserve");
    }

    @Test
    void aScriptThatAddsFirstGetsNoException() {
        script(add, pop);
        assertThat(exceptions()).isEmpty();
    }

    @Test
    void aPopDoesNotHelpALaterScript() {
        script(pop);
        script(add);
        assertThat(exceptions()).isEmpty();
    }

    @Test
    void aPopOutsideAScriptDoesNotHelpALaterCommand() {
        rules.ran(pop, false, true);
        rules.ran(add, false, true);
        assertThat(exceptions()).isEmpty();
    }

    private void script(CommandSpec... commands) {
        for (CommandSpec command : commands) {
            rules.ran(command, true, true);
        }
        rules.ran(eval, false, true);
    }

    /** Returns the names of the methods that the rules call on a transaction. */
    private List<String> exceptions() {
        List<String> called = new ArrayList<>();
        Class<?>[] types = {Transaction.class, NodeInternals.InternalTransaction.class, FullNode.ReserveUser.class};
        rules.applyTo((Transaction) Proxy.newProxyInstance(getClass().getClassLoader(), types, (self, method, none) -> {
            called.add(method.getName());
            return null;
        }));
        return called;
    }
}
