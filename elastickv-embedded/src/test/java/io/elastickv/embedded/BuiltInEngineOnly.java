package io.elastickv.embedded;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.condition.EnabledIf;

/** Skips a test when its class runs against another {@link TestEngine} than the default engine. */
@Target(ElementType.METHOD)
@Retention(RetentionPolicy.RUNTIME)
@EnabledIf(value = "io.elastickv.embedded.TestEngine#isBuiltIn", disabledReason = "needs the default engine")
@interface BuiltInEngineOnly {

    /** Returns what the test needs from the default engine. */
    String value();
}
