package io.elastickv.redis.internal.server;

import io.netty.handler.ssl.NotSslRecordException;
import java.io.IOException;
import java.security.cert.CertificateException;
import java.security.cert.CertificateExpiredException;
import java.security.cert.CertificateNotYetValidException;
import java.util.Objects;
import javax.crypto.BadPaddingException;
import javax.net.ssl.SSLException;

/** Tells from what the JDK throws why a handshake failed. */
final class TlsFailures {

    private TlsFailures() {}

    static Refusal refusal(Throwable failure) {
        Refusal found = Refusal.HANDSHAKE_FAILED;
        for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
            // Some reasons have no type of their own. Should their words change, only the advice gets less exact.
            String message = String.valueOf(cause.getMessage());
            if (cause instanceof CertificateExpiredException || cause instanceof CertificateNotYetValidException) {
                return Refusal.EXPIRED_CERTIFICATE;
            } else if (cause instanceof CertificateException) {
                found = Refusal.UNTRUSTED_CERTIFICATE;
            } else if (message.contains("Empty") && message.contains("certificate chain")) {
                return Refusal.NO_CERTIFICATE;
            } else if (message.contains("Received fatal alert") || cause instanceof BadPaddingException) {
                // In TLS 1.3, OpenSSL sends its alert unencrypted, which the JDK takes for a damaged record.
                return Refusal.BROKEN_OFF;
            }
        }
        return failure instanceof IOException && !(failure instanceof SSLException) ? Refusal.BROKEN_OFF : found;
    }

    static String detail(Throwable failure) {
        Throwable root = failure;
        while (root.getCause() != null) {
            root = root.getCause();
        }
        if (root instanceof NotSslRecordException) {
            return "not a TLS record"; // its message may have the bytes, and they a password
        }
        return root instanceof BadPaddingException ? "" : Objects.toString(root.getMessage(), "");
    }
}
