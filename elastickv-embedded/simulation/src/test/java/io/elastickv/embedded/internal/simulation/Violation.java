package io.elastickv.embedded.internal.simulation;

/** Signals that a checked property does not hold. The message starts with the name of the property and a colon. */
final class Violation extends AssertionError {

    private static final long serialVersionUID = 1;

    Violation(String property, String what) {
        super(property + ": " + what);
    }
}
