package io.elastickv.benchmarks.cluster;

import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Option;
import picocli.CommandLine.TypeConversionException;

/** The option that adds another build of Elastickv to a comparison. */
public final class ReleaseOption {

    @Option(
            names = "--release",
            split = ",",
            paramLabel = "JAR",
            converter = ExistingFile.class,
            description = "The jars elastickv-api and elastickv-embedded of another build.")
    private List<Path> jars = List.of();

    /** The JVM ignores a missing jar, and would then measure this build twice. */
    public static final class ExistingFile implements ITypeConverter<Path> {
        @Override
        public Path convert(String name) {
            if (!Files.isRegularFile(Path.of(name))) {
                throw new TypeConversionException("there is no file " + name);
            }
            return Path.of(name);
        }
    }

    public boolean isGiven() {
        return !jars.isEmpty();
    }

    /** Returns the class path of a JVM that runs this build or the other build. */
    public String classPath(boolean other) {
        return classPathWith(other ? jars : List.of());
    }

    /** Returns a class path on which the given jars replace the classes of this build. */
    public static String classPathWith(List<Path> jars) {
        StringBuilder path = new StringBuilder();
        jars.forEach(jar -> path.append(jar).append(File.pathSeparator));
        return path + System.getProperty("java.class.path");
    }
}
