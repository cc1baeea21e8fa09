package io.elastickv.embedded.internal.collection;

/** The type of a key's value. The ordinal of a constant is stored in heads, so new constants must be added last. */
public enum ValueType {
    STRING,
    HASH,
    SET,
    SORTED_SET,
    LIST,
    STREAM,

    /** The stored type of a {@linkplain StringValue paged string}. {@link Keyspace#type} reports {@link #STRING}. */
    PAGED_STRING
}
