package io.elastickv.cli.internal;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.elastickv.api.Bytes;
import java.io.ByteArrayOutputStream;
import java.util.Base64;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import picocli.CommandLine.Option;

/** The options that say how a key is written on the command line. By default, a backslash is an ordinary character. */
final class KeyFormat {
    /** Matches an escape of {@link ClientArguments#printable}, or a backslash that starts no valid escape. */
    private static final Pattern ESCAPE =
            Pattern.compile("\\\\(\\\\|x\\p{XDigit}{2}|u(?![dD][89a-fA-F])\\p{XDigit}{4})?");

    @Option(
            names = "--escaped",
            description = "Reads the key or prefix as scan prints keys, with escapes such as \\x00.")
    private boolean escaped;

    @Option(names = "--base64", description = "Reads the key or prefix as Base64, as scan --json prints binary keys.")
    private boolean base64;

    /**
     * Returns the key that an argument names.
     *
     * @throws IllegalArgumentException if the argument does not have the selected format
     */
    Bytes parse(String text) {
        if (escaped && base64) {
            throw new IllegalArgumentException("--escaped and --base64 cannot be combined: remove one of them");
        }
        if (escaped) {
            return unescape(text)
                    .orElseThrow(() -> new IllegalArgumentException(
                            "--escaped: a backslash must start \\xNN, \\uNNNN or \\\\. Put the key in single quotes"));
        }
        try {
            return base64 ? Bytes.copyOf(Base64.getDecoder().decode(text)) : Bytes.utf8(text);
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException("--base64: the key is not valid Base64", e);
        }
    }

    /** Returns the other key that scan prints as {@code text}, if there is one and no format is selected. */
    Optional<Bytes> printedAs(String text) {
        return escaped || base64 || text.indexOf('\\') < 0
                ? Optional.empty()
                : unescape(text).filter(key -> ClientArguments.printable(key).equals(text));
    }

    /** Reverses {@link ClientArguments#printable}. The result is empty if an escape is invalid. */
    static Optional<Bytes> unescape(String text) {
        ByteArrayOutputStream key = new ByteArrayOutputStream();
        Matcher matcher = ESCAPE.matcher(text);
        int position = 0;
        while (matcher.find()) {
            String escape = matcher.group(1);
            if (escape == null) {
                return Optional.empty();
            }
            key.writeBytes(text.substring(position, matcher.start()).getBytes(UTF_8));
            int code = escape.length() == 1 ? '\\' : Integer.parseInt(escape.substring(1), 16);
            if (escape.startsWith("u")) {
                key.writeBytes(Character.toString(code).getBytes(UTF_8));
            } else {
                key.write(code);
            }
            position = matcher.end();
        }
        key.writeBytes(text.substring(position).getBytes(UTF_8));
        return Optional.of(Bytes.copyOf(key.toByteArray()));
    }
}
