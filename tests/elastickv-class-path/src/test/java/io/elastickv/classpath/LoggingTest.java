package io.elastickv.classpath;

import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.domain.JavaMethodCall;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import com.tngtech.archunit.core.importer.Location;
import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Checks that no library of Elastickv changes an application's logging, either itself or through a dependency. This
 * module's class path is that of an application that uses all the libraries.
 */
class LoggingTest {

    /** The files that a logging framework finds by itself: configurations, providers, bindings and plugins. */
    private static final Pattern LOGGING_FILE = Pattern.compile("(?i)"
            + "(log4j|logback|logging|simplelog|commons-logging|tinylog|jboss-logging)[^/]*\\.(?!class$)\\w+"
            + "|META-INF/services/.*(slf4j|log4j|logback|logging|LoggerFinder).*"
            + "|META-INF/.*(log4j-provider\\.properties|Log4j2Plugins\\.dat)"
            + "|org/slf4j/impl/Static\\w+Binder\\.class");

    private static final Pattern CONFIGURES_LOGGING = Pattern.compile(
            "java\\.util\\.logging\\.(LogManager\\..*|Logger\\.(setLevel|setUseParentHandlers|\\w+Handler))"
                    + "|.*(Log|Logger)Factory\\.(set|use).*"
                    + "|.*\\.logging\\.Log\\.setLevel|.*jgroups\\..*\\.setLevel"
                    + "|(ch\\.qos\\.logback|org\\.apache\\.logging\\.log4j)\\..*"
                    + "|java\\.lang\\.System\\.set(Out|Err)");

    static List<Path> classPath() {
        String entries = System.getProperty("surefire.test.class.path", System.getProperty("java.class.path"));
        return Stream.of(entries.split(File.pathSeparator))
                .map(Path::of)
                .filter(Files::exists)
                .toList();
    }

    @Test
    void allLibrariesOfTheBomAreOnTheClassPath() throws IOException {
        List<String> libraries = Pattern.compile("<artifactId>(elastickv-(?!parent|bom)[\\w-]+)<")
                .matcher(Files.readString(Path.of("../../elastickv-bom/pom.xml")))
                .results()
                .map(match -> match.group(1))
                .toList();

        assertThat(libraries)
                .isNotEmpty()
                .allSatisfy(library -> assertThat(classPath())
                        .as(library)
                        .anyMatch(entry -> entry.toString().contains(File.separator + library + File.separator)));
    }

    @Test
    void noLibraryOrDependencyContainsAFileThatConfiguresLogging() throws IOException {
        List<String> found = new ArrayList<>();
        for (Path entry : classPath()) {
            if (Files.isDirectory(entry)) {
                loggingFiles(entry).forEach(name -> found.add(entry + ": " + name));
            } else {
                try (FileSystem jar = FileSystems.newFileSystem(entry)) {
                    loggingFiles(jar.getPath("/")).forEach(name -> found.add(entry.getFileName() + ": " + name));
                }
            }
        }

        // Logback is a test dependency of every module, and shows that the search works. An application that uses the
        // Spring modules has Spring's own jars anyway.
        assertThat(found)
                .anyMatch(file -> file.startsWith("logback-classic-"))
                .filteredOn(file -> !file.matches("(logback-classic|spring-boot|spring-jcl)-\\d.*"))
                .isEmpty();
    }

    private static List<String> loggingFiles(Path root) throws IOException {
        try (Stream<Path> files = Files.walk(root)) {
            return files.map(file -> root.relativize(file).toString().replace(File.separatorChar, '/'))
                    .filter(LOGGING_FILE.asMatchPredicate())
                    .toList();
        }
    }

    /** Returns whether a class file is worth analyzing. Analyzing all classes would take many seconds. */
    private static boolean mentionsLogging(Location classFile) {
        try (InputStream in = classFile.asURI().toURL().openStream()) {
            String bytes = new String(in.readAllBytes(), StandardCharsets.ISO_8859_1);
            return Stream.of("/logging/", "logback", "setLevel", "setOut", "setErr")
                    .anyMatch(bytes::contains);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Test
    @Tag("slow")
    void noLibraryCallsAMethodThatConfiguresLogging() {
        JavaClasses classes = new ClassFileImporter()
                .withImportOption(new ImportOption.DoNotIncludeTests())
                .withImportOption(location -> location.contains("io/elastickv/")
                        && !location.contains("/shaded/")
                        && !location.contains("io/elastickv/cli/") // The tool is an application.
                        && mentionsLogging(location))
                .importPackages("io.elastickv");

        // JGroupsLog configures the relocated copy of JGroups, which the application does not use (ADR 0025).
        assertThat(classes.stream()
                        .flatMap(type -> type.getMethodCallsFromSelf().stream())
                        .filter(call -> CONFIGURES_LOGGING
                                .matcher(call.getTargetOwner().getName() + "." + call.getName())
                                .matches())
                        .map(JavaMethodCall::getOriginOwner)
                        .map(type -> type.getSimpleName()))
                .containsExactly("JGroupsLog");
    }
}
