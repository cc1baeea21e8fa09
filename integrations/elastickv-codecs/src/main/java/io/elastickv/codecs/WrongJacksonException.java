package io.elastickv.codecs;

import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Signals that a class was written for the other major version of Jackson. This exception deliberately does not extend
 * {@link IllegalArgumentException}. Jackson would catch an {@code IllegalArgumentException} and throw a different
 * exception instead.
 */
final class WrongJacksonException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    private final boolean aboutAnnotations;

    WrongJacksonException(JacksonVersion used, Class<?> type) {
        super(describe(used, type));
        this.aboutAnnotations = !used.ignoredIn(type).isEmpty();
    }

    /**
     * Returns why the class was rejected. True means that the class has annotations of the other Jackson version. False
     * means that the class itself belongs to the other version's library.
     */
    boolean isAboutAnnotations() {
        return aboutAnnotations;
    }

    /** Returns the exception of this class in a chain of causes, or null if there is none. */
    static @Nullable WrongJacksonException in(Throwable failure) {
        for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
            if (cause instanceof WrongJacksonException wrong) {
                return wrong;
            }
        }
        return null;
    }

    static String describe(JacksonVersion used, Class<?> type) {
        JacksonVersion other = used.other();
        Set<String> names = used.ignoredIn(type);
        String problem = names.isEmpty()
                ? type.getName() + " is a class of " + other + ", which " + used + " cannot handle."
                : type.getName() + " has the " + other + " annotations " + names + ", which " + used + " ignores.";
        return problem
                + (other.isAvailable()
                        ? " Use only one Jackson version for the stored classes and for your own mapper, if any."
                        : " Add " + other + " to the class path. " + JacksonVersion.DEPENDENCIES);
    }
}
