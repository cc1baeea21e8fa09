package io.elastickv.embedded.internal.shared;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.elastickv.api.Bytes;
import io.elastickv.api.UnsafeBytes;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/**
 * A value of the Redis setting {@code notify-keyspace-events}, which selects the changes that are published as
 * messages. Each letter of the setting selects a class of events or a kind of channel. Immutable.
 */
public final class KeyspaceEvents {
    /** The event classes for which the letter {@code A} stands. */
    private static final String ALL = "g$lshzxetd";

    private static final String LETTERS = ALL + "nKEm";
    private static final String CHANNEL_PREFIX = "__key";

    /** The setting that selects no events. */
    public static final KeyspaceEvents NONE = parse("");

    private final String letters;
    private final boolean enabled;

    private KeyspaceEvents(String letters) {
        this.letters = letters;
        this.enabled = (has('K') || has('E')) && letters.chars().anyMatch(letter -> letter != 'K' && letter != 'E');
    }

    /**
     * Parses a value of the setting.
     *
     * @throws IllegalArgumentException if the text contains an unknown letter
     */
    public static KeyspaceEvents parse(String text) {
        if (text.chars().anyMatch(letter -> letter != 'A' && LETTERS.indexOf(letter) < 0)) {
            throw new IllegalArgumentException("Invalid event class character. Use 'Ag$lshzxeKEtmdn'.");
        }
        StringBuilder letters = new StringBuilder();
        for (int i = 0; i < LETTERS.length(); i++) {
            if (text.indexOf(LETTERS.charAt(i)) >= 0 || (i < ALL.length() && text.contains("A"))) {
                letters.append(LETTERS.charAt(i));
            }
        }
        return new KeyspaceEvents(letters.toString());
    }

    /** Returns whether a channel may receive notifications, which are published in the slots of their keys. */
    public static boolean isChannel(Bytes name) {
        int length = Math.min(name.length(), CHANNEL_PREFIX.length());
        return CHANNEL_PREFIX.equals(new String(UnsafeBytes.array(name), 0, length, US_ASCII));
    }

    private boolean has(char letter) {
        return letters.indexOf(letter) >= 0;
    }

    /** Returns whether any event is published. */
    public boolean enabled() {
        return enabled;
    }

    /** Returns whether the expiry of a key is published. */
    public boolean reportsExpirations() {
        return enabled && has('x');
    }

    /** Returns whether the creation of a key is published. */
    public boolean reportsNewKeys() {
        return enabled && has('n');
    }

    /** Returns the messages that announce an event. The list is empty if the event's class is not selected. */
    public List<Message> messages(char eventClass, String event, Bytes storeKey) {
        if (!enabled || !has(eventClass)) {
            return List.of();
        }
        int database = HiddenKeys.spaceOf(storeKey);
        Bytes name = database == 0 ? storeKey : UnsafeBytes.wrap(HiddenKeys.nameOf(storeKey));
        List<Message> messages = new ArrayList<>(2);
        if (has('K')) {
            messages.add(message("space", database, name, Bytes.utf8(event)));
        }
        if (has('E')) {
            messages.add(message("event", database, Bytes.utf8(event), name));
        }
        return messages;
    }

    private static Message message(String kind, int database, Bytes subject, Bytes payload) {
        byte[] prefix = (CHANNEL_PREFIX + kind + "@" + database + "__:").getBytes(US_ASCII);
        ByteBuffer channel = ByteBuffer.allocate(prefix.length + subject.length())
                .put(prefix)
                .put(UnsafeBytes.array(subject));
        return new Message(Message.Kind.PLAIN, UnsafeBytes.wrap(channel.array()), payload);
    }

    /** Returns the setting in the form in which {@code CONFIG GET} reports it. */
    @Override
    public String toString() {
        return letters.replace(ALL, "A");
    }
}
