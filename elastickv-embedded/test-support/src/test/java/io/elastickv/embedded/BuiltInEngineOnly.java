package io.elastickv.embedded;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.condition.EnabledIf;

/**
 * Marks a test that runs only with the default replication engine. The test is skipped if its class runs against a
 * different {@link TestEngine}.
 */
@Target(ElementType.METHOD)
@Retention(RetentionPolicy.RUNTIME)
@EnabledIf(value = "io.elastickv.embedded.TestEngine#isBuiltIn", disabledReason = "needs the default engine")
public @interface BuiltInEngineOnly {

    /** Returns what the test needs from the default engine. */
    String value();
}
