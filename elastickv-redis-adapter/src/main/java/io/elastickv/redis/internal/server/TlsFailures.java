package io.elastickv.redis.internal.server;

import io.elastickv.embedded.internal.shared.Causes;
import io.netty.handler.ssl.NotSslRecordException;
import java.io.IOException;
import java.security.cert.CertificateException;
import java.security.cert.CertificateExpiredException;
import java.security.cert.CertificateNotYetValidException;
import java.util.Objects;
import javax.net.ssl.SSLException;

/** Derives the reason for a failed TLS handshake from the JDK's exception. */
final class TlsFailures {

    private TlsFailures() {}

    static Refusal refusal(Throwable failure) {
        Refusal found = Refusal.HANDSHAKE_FAILED;
        for (Throwable cause : Causes.of(failure)) {
            // Some causes of a failed handshake have no exception type of their own, so this class recognizes them by
            // the text of the exception's message. If a later JDK changes the text, nothing breaks. The failure is
            // merely reported with less specific advice.
            String message = String.valueOf(cause.getMessage());
            if (cause instanceof CertificateExpiredException || cause instanceof CertificateNotYetValidException) {
                return Refusal.EXPIRED_CERTIFICATE;
            } else if (cause instanceof CertificateException) {
                found = Refusal.UNTRUSTED_CERTIFICATE;
            } else if (message.contains("Empty") && message.contains("certificate chain")) {
                return Refusal.NO_CERTIFICATE;
            } else if (message.contains("Received fatal alert") || message.contains("plaintext alert received")) {
                // An OpenSSL client that aborts a TLS 1.3 handshake sends its alert unencrypted.
                return Refusal.BROKEN_OFF;
            }
        }
        return failure instanceof IOException && !(failure instanceof SSLException) ? Refusal.BROKEN_OFF : found;
    }

    static String detail(Throwable failure) {
        Throwable root = Causes.of(failure).getLast();
        if (root instanceof NotSslRecordException) {
            // The exception's message may quote the received bytes, which may contain a password.
            return "not a TLS record";
        }
        return Objects.toString(root.getMessage(), "");
    }
}
