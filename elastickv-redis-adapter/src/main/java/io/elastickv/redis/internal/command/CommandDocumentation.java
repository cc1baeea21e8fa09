package io.elastickv.redis.internal.command;

import java.util.ArrayList;
import java.util.List;

/**
 * The texts with which {@code COMMAND DOCS} and {@code COMMAND INFO} describe a command. The texts are filled in while
 * the command table is built.
 */
final class CommandDocumentation {

    final List<String> tips = new ArrayList<>();
    String group = "generic";
    String since = "1.0.0";
    String complexity = "O(1)";
    String summary = "";
    String syntax = "";
}
