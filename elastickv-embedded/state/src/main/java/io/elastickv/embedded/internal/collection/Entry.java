package io.elastickv.embedded.internal.collection;

/** An entry of a {@link CountedTree} or a {@link FieldTable}. Compare the arrays of two entries, not the entries. */
@SuppressWarnings("ArrayRecordComponent")
public record Entry(byte[] key, byte[] value) {}
