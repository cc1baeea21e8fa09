package io.elastickv.jgroupsraft.internal.protocol;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import java.lang.reflect.Method;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.InvocationInterceptor;
import org.junit.jupiter.api.extension.ReflectiveInvocationContext;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Runs a scenario from docs/internals/jgroups-raft-findings.md on two {@linkplain Variant variants} of the protocol:
 * unmodified jgroups-raft and Elastickv's corrected version. The scenario states the correct behavior in a call of
 * {@link Rule#require}. The corrected version must pass the whole scenario. Unmodified jgroups-raft must fail at
 * exactly that call, and any other failure is an error in the test.
 *
 * <p>Unmodified jgroups-raft is expected to violate the rules, so its violations normally do not fail a test. To see
 * them as test failures, run with {@code -Dfindings.showStockFailures=true}.
 */
@Target(ElementType.METHOD)
@Retention(RetentionPolicy.RUNTIME)
@ParameterizedTest(name = "{0}")
@EnumSource(Variant.class)
@ExtendWith(Finding.Rule.class)
@interface Finding {

    /**
     * Checks the rule whose violation the scenario demonstrates. Unmodified jgroups-raft is expected to fail this
     * check.
     */
    final class Rule implements InvocationInterceptor {

        private static final class Violation extends AssertionError {
            Violation(String rule, AssertionError cause) {
                super("This rule was violated: " + rule + cause.getMessage(), cause);
            }
        }

        /** Runs the assertions that express a rule. */
        static void require(String rule, Runnable assertions) {
            try {
                assertions.run();
            } catch (AssertionError e) {
                throw new Violation(rule, e);
            }
        }

        @Override
        public void interceptTestTemplateMethod(
                Invocation<Void> invocation, ReflectiveInvocationContext<Method> call, ExtensionContext context)
                throws Throwable {
            if (call.getArguments().contains(Variant.SAFE) || Boolean.getBoolean("findings.showStockFailures")) {
                invocation.proceed();
                return;
            }
            try {
                invocation.proceed();
            } catch (Violation expected) {
                return;
            }
            throw new AssertionError("The stock variant kept the rule. Either the scenario no longer reaches the"
                    + " defect, or a new release of jgroups-raft has fixed the defect. Review the finding.");
        }
    }
}
