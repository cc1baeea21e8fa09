package io.elastickv.lua.internal.vm;

/**
 * The variable that an operand was read from, which error messages name.
 *
 * @param kind "local", "global", "upvalue", "field" or "method"
 * @param name the name of the variable
 */
public record Origin(String kind, String name) {}
