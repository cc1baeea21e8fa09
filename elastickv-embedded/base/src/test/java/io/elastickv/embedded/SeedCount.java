package io.elastickv.embedded;

/** Chooses how many seeds a long randomized test runs. */
public final class SeedCount {

    /** The tag of the tests that use this class. {@code .ci/run everything} repeats these tests with all seeds. */
    public static final String TAG = "seeds";

    private SeedCount() {}

    /**
     * Returns the value of the system property if it is set. Otherwise, returns {@code all} in the Maven profile
     * {@code extended}, and a quarter of that number at the earlier levels.
     */
    public static int of(String property, int all) {
        return Integer.getInteger(property, Boolean.getBoolean("test.allSeeds") ? all : (all + 3) / 4);
    }
}
