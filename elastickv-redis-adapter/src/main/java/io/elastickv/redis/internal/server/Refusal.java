package io.elastickv.redis.internal.server;

/** The reasons for rejecting a client, each with advice for the operator. */
enum Refusal {
    WRONG_PASSWORD("it failed to authenticate", "Check the client's user name and password."),
    PLAIN_AT_TLS("it speaks plain text to a TLS port", "Enable TLS in the client (redis-cli --tls, rediss://)."),
    TLS_AT_PLAIN("it speaks TLS to a plain port", "Set tls() on the adapter, or disable TLS in the client."),
    NO_CERTIFICATE(
            "it has shown no certificate",
            "Give the client a certificate from an authority that this node trusts (redis-cli --cert and --key)."),
    EXPIRED_CERTIFICATE(
            "its certificate has expired or is not valid yet", "Renew the certificate, or check the clocks."),
    UNTRUSTED_CERTIFICATE(
            "its certificate is not trusted", "Give the client a certificate from an authority that this node trusts."),
    WRONG_NAME(
            "its certificate does not contain the required name",
            "Give the client a certificate with the DNS name that was passed to Tls.requireName."),
    BROKEN_OFF(
            "it broke off the TLS handshake",
            "Check that this node's certificate has not expired, names this host and is trusted by the client."),
    HANDSHAKE_FAILED(
            "the TLS handshake failed",
            "Check that the client supports TLS 1.2 or 1.3 and the type of this node's key."),
    HANDSHAKE_TOO_SLOW(
            "it did not finish the TLS handshake in time",
            "Check that the client uses TLS, or raise tlsHandshakeTimeout."),
    TOO_MANY_HANDSHAKES(
            "too many TLS handshakes are in progress", "Find the source of the connections, or raise maxClients."),
    NO_CONTEXT("the supplier given to tls() has no usable SSLContext", "Check this node's key and certificates.");

    public final String why;
    final String advice;

    Refusal(String why, String advice) {
        this.why = why;
        this.advice = advice;
    }
}
