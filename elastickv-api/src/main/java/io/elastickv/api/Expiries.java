package io.elastickv.api;

/** Holds the shared instances of the expiries that have no parameters. */
final class Expiries {

    static final Expiry NEVER = new Expiry.Never();
    static final Expiry KEEP = new Expiry.Keep();

    private Expiries() {}
}
