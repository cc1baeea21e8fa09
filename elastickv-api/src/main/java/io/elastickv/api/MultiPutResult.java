package io.elastickv.api;

/**
 * The result of {@link KeyValueStore#putAll}.
 *
 * @param atomic whether all keys were written atomically, which is the case if they are all in the same slot
 * @param written the number of keys that were written
 */
public record MultiPutResult(boolean atomic, int written) {}
