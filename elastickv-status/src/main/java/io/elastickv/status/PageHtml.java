package io.elastickv.status;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.elastickv.status.internal.Assets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Base64;

/**
 * The HTML of the status page, assembled on first use. The HTML itself contains no cluster data. A script in the page
 * requests the data and inserts the data as plain text.
 */
final class PageHtml {

    private static final String STYLE = Assets.style();
    private static final String SCRIPT = Assets.charts() + Assets.read(PageHtml.class, "status.js");

    /**
     * The Content-Security-Policy of the page. The policy allows only the page's own script and style sheet, and
     * forbids the script to turn strings into markup.
     */
    static final String POLICY = "default-src 'none'; script-src " + hash(SCRIPT) + "; style-src " + hash(STYLE)
            + "; connect-src 'self'; img-src data:; base-uri 'none'; form-action 'none'"
            + "; require-trusted-types-for 'script'; trusted-types 'none'";

    /**
     * The HTML document. The document itself contains the Content-Security-Policy, because an Actuator endpoint cannot
     * send the policy as a response header.
     */
    static final String HTML = Assets.read(PageHtml.class, "status.html")
            .replace("/*POLICY*/", POLICY)
            .replace("/*STYLE*/", STYLE)
            .replace("/*SCRIPT*/", SCRIPT);

    private PageHtml() {}

    private static String hash(String source) {
        try {
            byte[] digest = MessageDigest.getInstance("SHA-256").digest(source.getBytes(UTF_8));
            return "'sha256-" + Base64.getEncoder().encodeToString(digest) + "'";
        } catch (NoSuchAlgorithmException e) {
            throw new AssertionError("Every Java platform supports SHA-256.", e);
        }
    }
}
