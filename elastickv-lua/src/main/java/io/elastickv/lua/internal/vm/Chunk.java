package io.elastickv.lua.internal.vm;

/** Describes a piece of source text that was compiled as a whole. */
public final class Chunk {

    private static final int MAX_LABEL = 43;

    private final String source;
    private final String label;
    private long weight;

    /**
     * Creates a chunk. A name that starts with {@code @} or {@code =} is a title, and any other name is source text.
     */
    public Chunk(String name) {
        source = name.substring(0, Math.min(name.length(), 200));
        if (source.startsWith("@") || source.startsWith("=")) {
            label = source.substring(1, Math.min(source.length(), 60));
        } else {
            int end = 0;
            while (end < source.length() && end < MAX_LABEL && "\r\n".indexOf(source.charAt(end)) < 0) {
                end++;
            }
            label = "[string \"" + source.substring(0, end) + (end < source.length() ? "..." : "") + "\"]";
        }
    }

    /** Returns the name that the chunk was created with. */
    public String source() {
        return source;
    }

    /** Returns the prefix of an error message about the given line. */
    public String position(int line) {
        return label + ":" + line + ": ";
    }

    /** Returns the approximate memory, in bytes, of the compiled code. */
    public long weight() {
        return weight;
    }

    /** Records that the compiler has produced more code. */
    public void grow(long bytes) {
        weight += bytes;
    }
}
