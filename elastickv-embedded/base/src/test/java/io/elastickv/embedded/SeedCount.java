package io.elastickv.embedded;

/** Chooses how many seeds a long randomized test runs. */
public final class SeedCount {

    /** The tag of the tests that use this class. {@code .ci/run everything} repeats these tests with all seeds. */
    public static final String TAG = "seeds";

    private SeedCount() {}

    /**
     * Returns the value of the system property if it is set. Otherwise, returns {@code all} in the Maven profile
     * {@code extended}, and {@link #early} at the earlier levels.
     */
    public static int of(String property, int all) {
        return of(property, all, early(all));
    }

    /** Like {@link #of(String, int)}, for a test that needs {@code early} seeds to find its planted bugs. */
    public static int of(String property, int all, int early) {
        return Integer.getInteger(property, Boolean.getBoolean("test.allSeeds") ? all : early);
    }

    /** Returns the number of seeds that every build runs, which is an eighth of all seeds. */
    public static int early(int all) {
        return (all + 7) / 8;
    }
}
