package io.elastickv.redis.internal.server;

/** Why a client is not let in, and what the operator can do about it. */
enum Refusal {
    WRONG_PASSWORD("it failed to authenticate", "Check its user name and password."),
    PLAIN_AT_TLS("it speaks plain text to a TLS port", "Have it use TLS (redis-cli --tls, rediss://)."),
    TLS_AT_PLAIN("it speaks TLS to a plain port", "Set tls() on the adapter, or have the client do without."),
    NO_CERTIFICATE(
            "it has shown no certificate",
            "Give it one of an authority that this node trusts (redis-cli --cert and --key)."),
    EXPIRED_CERTIFICATE("its certificate has expired or is not valid yet", "Renew it, or check the clocks."),
    UNTRUSTED_CERTIFICATE("its certificate is not trusted", "Give it one of an authority that this node trusts."),
    BROKEN_OFF(
            "it broke off the TLS handshake",
            "Check that this node's certificate has not expired, names this host and is trusted by the client."),
    HANDSHAKE_FAILED("the TLS handshake failed", "Check that it has TLS 1.2 or 1.3 and this node a key that suits it."),
    HANDSHAKE_TOO_SLOW(
            "it did not finish the TLS handshake in time", "Check that it uses TLS, or raise tlsHandshakeTimeout."),
    TOO_MANY_HANDSHAKES("too many TLS handshakes are under way", "Find who opens them, or raise maxClients."),
    NO_CONTEXT("the supplier given to tls() has no usable SSLContext", "Check this node's key and certificates.");

    final String why;
    final String advice;

    Refusal(String why, String advice) {
        this.why = why;
        this.advice = advice;
    }
}
