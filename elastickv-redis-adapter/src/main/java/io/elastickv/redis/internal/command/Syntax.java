package io.elastickv.redis.internal.command;

import io.elastickv.redis.internal.resp.MapReply;
import io.elastickv.redis.internal.resp.Reply;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Converts the usual notation for a command's arguments to the structure that {@code COMMAND DOCS} returns. Upper-case
 * words are literal tokens, and other words are argument names. {@code [ ]} marks optional arguments, {@code |}
 * separates alternatives, {@code ( )} forms a group, and {@code key [key ...]} means one or more keys.
 */
final class Syntax {

    private static final Pattern WORDS = Pattern.compile("[\\[\\]()|]|[^\\s\\[\\]()|]+");
    private static final Set<String> KEYS = Set.of("key", "newkey", "source", "destination");
    private static final Set<String> INTEGERS = Set.of(
            "seconds",
            "milliseconds",
            "count",
            "cursor",
            "increment",
            "decrement",
            "offset",
            "start",
            "end",
            "index",
            "slot",
            "protover",
            "numreplicas",
            "timeout",
            "client-id",
            "destination-db");

    private enum Kind {
        WORD,
        TOKEN,
        ONE_OF,
        BLOCK
    }

    private static final class Argument {
        final Kind kind;
        final String name;
        final List<Argument> parts;

        @Nullable
        String token;

        boolean optional;
        boolean multiple;

        Argument(Kind kind, String name, List<Argument> parts) {
            this.kind = kind;
            this.name = name;
            this.parts = parts;
        }
    }

    private final List<String> words;
    private final boolean hasKeys;
    private int at;
    private int keyCount;

    private Syntax(String text, boolean hasKeys) {
        this.hasKeys = hasKeys;
        this.words = WORDS.matcher(text).results().map(MatchResult::group).toList();
    }

    /** Parses {@code text} and returns its {@code COMMAND DOCS} structure. */
    static Reply arguments(String text, boolean hasKeys) {
        Syntax syntax = new Syntax(text, hasKeys);
        return syntax.replies(syntax.sequence());
    }

    private List<Argument> sequence() {
        List<Argument> sequence = new ArrayList<>();
        while (at < words.size() && !"])|".contains(words.get(at))) {
            String word = words.get(at++);
            if (word.equals("[")) {
                int before = sequence.size();
                List<Argument> inner = alternatives();
                at++;
                if (repeats(inner)) {
                    repeat(sequence, inner.size() - 1, before);
                } else {
                    Argument argument = single(inner);
                    argument.optional = true;
                    sequence.add(argument);
                }
            } else if (word.equals("(")) {
                Argument argument = single(alternatives());
                at++;
                sequence.add(argument);
            } else if (isToken(word) && at < words.size() && takesValue(words.get(at))) {
                Argument argument =
                        words.get(at).equals("(") ? group() : new Argument(Kind.WORD, words.get(at++), List.of());
                argument.token = word;
                sequence.add(argument);
            } else {
                sequence.add(new Argument(isToken(word) ? Kind.TOKEN : Kind.WORD, word, List.of()));
            }
        }
        return sequence;
    }

    private Argument group() {
        at++;
        Argument argument = single(alternatives());
        at++;
        return argument;
    }

    private static boolean takesValue(String next) {
        return next.equals("(") || (!"[])|".contains(next) && !isToken(next));
    }

    private static boolean isToken(String word) {
        return word.equals(word.toUpperCase(Locale.ROOT)) && Character.isLetter(word.charAt(0));
    }

    private List<Argument> alternatives() {
        List<Argument> first = sequence();
        if (!words.get(at).equals("|")) {
            return first;
        }
        List<Argument> choices = new ArrayList<>();
        choices.add(single(first));
        while (words.get(at).equals("|")) {
            at++;
            choices.add(single(sequence()));
        }
        return List.of(new Argument(Kind.ONE_OF, nameOf(choices), choices));
    }

    private static Argument single(List<Argument> sequence) {
        return sequence.size() == 1 ? sequence.get(0) : new Argument(Kind.BLOCK, nameOf(sequence), sequence);
    }

    private static String nameOf(List<Argument> parts) {
        return parts.stream().map(part -> part.name.toLowerCase(Locale.ROOT)).collect(Collectors.joining("_"));
    }

    private static boolean repeats(List<Argument> inner) {
        return inner.get(inner.size() - 1).name.equals("...");
    }

    /** Replaces the last {@code count} arguments with a single repeatable argument. */
    private static void repeat(List<Argument> sequence, int count, int size) {
        List<Argument> repeated = sequence.subList(size - count, size);
        Argument argument = single(List.copyOf(repeated));
        argument.multiple = true;
        repeated.clear();
        sequence.add(argument);
    }

    private Reply replies(List<Argument> arguments) {
        List<Reply> replies = new ArrayList<>();
        arguments.forEach(argument -> replies.add(reply(argument)));
        return Reply.array(replies);
    }

    private Reply reply(Argument argument) {
        MapReply items = new MapReply();
        String type = type(argument);
        items.add("name", argument.name.toLowerCase(Locale.ROOT));
        items.add("type", type);
        if (type.equals("key")) {
            items.add("key_spec_index", keyCount++);
        }
        String token = argument.kind == Kind.TOKEN ? argument.name : argument.token;
        if (token != null) {
            items.add("token", token);
        }
        List<Reply> flags = new ArrayList<>();
        if (argument.optional) {
            flags.add(Reply.simple("optional"));
        }
        if (argument.multiple) {
            flags.add(Reply.simple("multiple"));
        }
        if (!flags.isEmpty()) {
            items.add("flags", new Reply.Group(flags));
        }
        if (!argument.parts.isEmpty()) {
            items.add("arguments", replies(argument.parts));
        }
        return items.toReply();
    }

    private String type(Argument argument) {
        return switch (argument.kind) {
            case TOKEN -> "pure-token";
            case ONE_OF -> "oneof";
            case BLOCK -> "block";
            case WORD -> wordType(argument);
        };
    }

    private String wordType(Argument argument) {
        if (hasKeys && KEYS.contains(argument.name)) {
            return "key";
        }
        if (argument.name.startsWith("unix-time")) {
            return "unix-time";
        }
        if (argument.name.equals("pattern")) {
            return "pattern";
        }
        return INTEGERS.contains(argument.name) ? "integer" : "string";
    }
}
