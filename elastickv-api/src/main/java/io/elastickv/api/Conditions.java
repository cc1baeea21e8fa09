package io.elastickv.api;

/** Holds the shared instances of the conditions that have no parameters. */
final class Conditions {

    static final Condition ALWAYS = new Condition.Always();
    static final Condition ABSENT = new Condition.Absent();
    static final Condition PRESENT = new Condition.Present();

    private Conditions() {}
}
