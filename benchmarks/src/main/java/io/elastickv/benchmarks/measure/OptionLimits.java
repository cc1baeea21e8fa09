package io.elastickv.benchmarks.measure;

import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParameterException;

/** Checks the numeric options of the benchmarks. */
public final class OptionLimits {
    public static final int MAX_KEYS = 50_000_000;

    private OptionLimits() {}

    /** Throws a usage error unless the value is between {@code least} and {@code most}, inclusive. */
    public static void check(CommandSpec spec, String option, int value, int least, int most) {
        if (value < least || value > most) {
            throw new ParameterException(
                    spec.commandLine(), option + " " + value + ": must be within " + least + "-" + most);
        }
    }
}
