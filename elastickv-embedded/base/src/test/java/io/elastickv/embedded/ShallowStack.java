package io.elastickv.embedded;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.Timeout;

/**
 * Runs a test on a new thread. On JUnit's deep stack, a fuzz test would spend most of its time on recording the stack
 * traces of expected exceptions.
 */
@Target(ElementType.METHOD)
@Retention(RetentionPolicy.RUNTIME)
@Timeout(value = 600, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
public @interface ShallowStack {}
