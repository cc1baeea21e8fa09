package io.elastickv.jgroupsraft.internal.channel;

import java.io.IOException;
import java.io.InputStream;
import java.net.URL;
import java.net.URLConnection;
import java.util.Collections;
import java.util.List;
import java.util.Properties;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.zip.CRC32;
import org.jspecify.annotations.Nullable;

/**
 * Checks the versions of JGroups and jgroups-raft. This class reads only resources and refers to no class of these
 * libraries, so the check can run before an incompatible class fails to link.
 *
 * <p>The engine overrides parts of jgroups-raft, so the engine is safe only with the exact jgroups-raft code that it
 * was tested with. This class recognizes that code by a checksum of the class files. A version number would not do,
 * because a shaded jar often has no version information.
 */
public final class LibraryVersions {
    static final String JGROUPS_RAFT = "1.1.4.Final";

    private static final String SUPPORTED_JGROUPS = "5.4.5 or a later version of 5.4 or 5.5";
    private static final String TESTED_JGROUPS = "5.5.9.Final";
    private static final Pattern VERSION = Pattern.compile("(\\d{1,4})\\.(\\d{1,4})\\.(\\d{1,4}).*");
    private static final String ROOT_PACKAGE = "org/jgroups/";
    private static final List<String> RAFT_CLASSES = List.of(
            "protocols/raft/RAFT",
            "protocols/raft/RaftImpl",
            "protocols/raft/Leader",
            "protocols/raft/Follower",
            "protocols/raft/Learner",
            "protocols/raft/ELECTION",
            "protocols/raft/election/BaseElection",
            "protocols/raft/state/RaftState",
            "protocols/raft/PersistentState",
            "protocols/raft/InternalCommand",
            "protocols/raft/Log",
            "protocols/raft/LogEntry",
            "protocols/raft/LogEntries",
            "protocols/raft/AppendEntriesRequest",
            "protocols/raft/AppendEntriesResponse",
            "protocols/raft/AppendResult",
            "protocols/raft/REDIRECT",
            "protocols/raft/CLIENT",
            "raft/Settable");
    private static final long RAFT_CHECKSUM = 0xdf64c316L;

    private static volatile boolean passed;

    private LibraryVersions() {}

    /**
     * Checks the libraries that this module is linked to.
     *
     * @throws IllegalStateException if a library is missing or has an unsupported version
     */
    public static void check() {
        if (!passed) {
            check(LibraryVersions.class.getClassLoader());
            passed = true;
        }
    }

    static void check(ClassLoader loader) {
        try {
            checkRaft(loader);
            checkJGroups(loader);
        } catch (IOException e) {
            throw new IllegalStateException("The versions of JGroups and jgroups-raft could not be read: " + e, e);
        }
    }

    private static void checkRaft(ClassLoader loader) throws IOException {
        CRC32 checksum = new CRC32();
        for (String name : RAFT_CLASSES) {
            try (InputStream in = loader.getResourceAsStream(ROOT_PACKAGE + name + ".class")) {
                checksum.update(in == null ? new byte[0] : in.readAllBytes());
            }
        }
        String stated = otherRaftVersion(loader);
        boolean statesOtherVersion = stated != null;
        if (checksum.getValue() == RAFT_CHECKSUM && !statesOtherVersion) {
            return;
        }
        String found = loader.getResource(ROOT_PACKAGE + "protocols/raft/RAFT.class") == null
                ? "no jgroups-raft"
                : !statesOtherVersion
                        ? "another version, or classes that were modified or relocated"
                        : "version " + stated;
        throw new IllegalStateException("This replication engine corrects parts of jgroups-raft, and is safe only with"
                + " jgroups-raft " + JGROUPS_RAFT + ", but the class path has " + found + ". The module"
                + " elastickv-jgroups-raft contains that version. Remove or exclude other dependencies on"
                + " org.jgroups:jgroups-raft, and do not relocate its classes.");
    }

    /**
     * Returns an unsupported version of jgroups-raft that is on the class path, or null. All copies count, because this
     * module's copy would otherwise hide the version that the application expects, depending on the class path's order.
     */
    private static @Nullable String otherRaftVersion(ClassLoader loader) throws IOException {
        for (URL copy :
                Collections.list(loader.getResources("META-INF/maven/org.jgroups/jgroups-raft/pom.properties"))) {
            URLConnection connection = copy.openConnection();
            connection.setUseCaches(false); // A cached connection would keep the jar file open.
            String version = property(connection.getInputStream(), "version");
            if (version != null && !version.equals(JGROUPS_RAFT)) {
                return version;
            }
        }
        return null;
    }

    private static void checkJGroups(ClassLoader loader) throws IOException {
        // JGroups itself does not start without this file.
        String version = property(loader.getResourceAsStream("JGROUPS_VERSION.properties"), "jgroups.version");
        if (version == null || !supportsJGroups(version)) {
            throw new IllegalStateException("This replication engine needs JGroups " + SUPPORTED_JGROUPS + ", but the"
                    + " class path has " + (version == null ? "no JGroups" : "version " + version) + ". Pin the"
                    + " dependency org.jgroups:jgroups to " + TESTED_JGROUPS + ". Dependency management, such as"
                    + " Spring Boot's, may have selected the other version.");
        }
    }

    private static boolean supportsJGroups(String version) {
        Matcher parts = VERSION.matcher(version);
        if (!parts.matches() || Integer.parseInt(parts.group(1)) != 5) {
            return false;
        }
        int minor = Integer.parseInt(parts.group(2));
        return minor == 5 || (minor == 4 && Integer.parseInt(parts.group(3)) >= 5);
    }

    private static @Nullable String property(@Nullable InputStream in, String key) throws IOException {
        try (in) {
            Properties properties = new Properties();
            if (in != null) {
                properties.load(in);
            }
            return properties.getProperty(key);
        }
    }
}
