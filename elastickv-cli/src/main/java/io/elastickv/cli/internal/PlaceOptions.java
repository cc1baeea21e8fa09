package io.elastickv.cli.internal;

import io.elastickv.embedded.MeetingPlace;
import io.elastickv.embedded.internal.meeting.DatabaseFailure;
import io.elastickv.embedded.internal.shared.ConfiguredPaths;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.reflect.InvocationTargetException;
import java.net.URI;
import java.net.URISyntaxException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.Driver;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Properties;
import java.util.ServiceConfigurationError;
import java.util.ServiceLoader;
import java.util.logging.Handler;
import java.util.logging.Logger;
import java.util.logging.SimpleFormatter;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;
import picocli.CommandLine.ScopeType;

/** The options for opening a meeting place. Messages omit the location, because a URL can contain a password. */
final class PlaceOptions {
    private static final String PASSWORD_VARIABLE = "ELASTICKV_JDBC_PASSWORD";
    private static final int TIMEOUT_SECONDS = 15;

    /** Works with an open meeting place. */
    interface Action<T> {
        T apply(MeetingPlace place) throws IOException;
    }

    @Option(
            names = "--driver",
            paramLabel = "PATH",
            scope = ScopeType.INHERIT,
            description = "A jar, or a directory of jars, with the JDBC driver or with elastickv-s3 and its"
                    + " dependencies. May be repeated.")
    private List<Path> drivers = List.of();

    @Option(
            names = "--user",
            paramLabel = "NAME",
            scope = ScopeType.INHERIT,
            description = "The user of the meeting place's database. The password is" + " the environment variable "
                    + PASSWORD_VARIABLE + ".")
    private @Nullable String user;

    boolean isSet() {
        return user != null || !drivers.isEmpty();
    }

    /**
     * Opens the meeting place, runs the action, and closes the meeting place.
     *
     * @param clusterName the name of the cluster in a database, or null for the default
     */
    <T> T use(String location, @Nullable String clusterName, Action<T> action) {
        boolean database = location.startsWith("jdbc:");
        if (!database && (user != null || clusterName != null)) {
            throw new IllegalArgumentException("--user and --cluster-name apply only to a JDBC URL");
        }
        Thread thread = Thread.currentThread();
        ClassLoader before = thread.getContextClassLoader();
        try (URLClassLoader loader = new URLClassLoader(jars(), PlaceOptions.class.getClassLoader())) {
            thread.setContextClassLoader(loader); // The libraries find their plug-ins through this loader.
            if (database) {
                return inDatabase(location, loader, clusterName, action);
            }
            return location.toLowerCase(Locale.ROOT).startsWith("s3:")
                    ? inBucket(location, loader, action)
                    : action.apply(directory(location));
        } catch (IOException e) {
            throw new UncheckedIOException(e instanceof FileSystemException ? e.toString() : e.getMessage(), e);
        } catch (LinkageError | ServiceConfigurationError e) {
            throw new IllegalArgumentException(
                    "--driver lacks a library, or has the wrong version of a library: " + e, e);
        } finally {
            thread.setContextClassLoader(before);
        }
    }

    private URL[] jars() throws IOException {
        List<URL> urls = new ArrayList<>();
        for (Path driver : drivers) {
            Path path = ConfiguredPaths.resolve("--driver", driver);
            if (!Files.exists(path)) {
                throw new IllegalArgumentException("--driver " + path + ": there is no such file or directory");
            }
            try (Stream<Path> files = Files.isDirectory(path) ? Files.list(path) : Stream.of(path)) {
                for (Path file : files.filter(Files::isRegularFile).sorted().toList()) {
                    urls.add(file.toUri().toURL());
                }
            }
        }
        return urls.toArray(URL[]::new);
    }

    private static MeetingPlace directory(String location) {
        // The library would create a missing directory.
        if (location.contains("://")
                || !Files.isDirectory(
                        ConfiguredPaths.resolve("PLACE", Path.of(location)).resolve("records"))) {
            throw new IllegalArgumentException(
                    "PLACE is not a meeting place. Give a directory that contains the subdirectory 'records',"
                            + " a URL that starts with jdbc:, or s3://BUCKET/PREFIX");
        }
        return MeetingPlace.directory(Path.of(location));
    }

    private <T> T inDatabase(String location, ClassLoader loader, @Nullable String clusterName, Action<T> action)
            throws IOException {
        try (Connection connection = connect(location, loader);
                Statement statement = connection.createStatement()) {
            // The library would create missing tables.
            statement.setQueryTimeout(TIMEOUT_SECONDS);
            statement.execute("SELECT 1 FROM elastickv_records, elastickv_streams WHERE 1 = 0");
            DataSource source = SingleConnection.asDataSource(connection);
            return action.apply(
                    clusterName == null ? MeetingPlace.jdbc(source) : MeetingPlace.jdbc(source, clusterName));
        } catch (SQLException e) {
            throw new IOException(
                    "the meeting place in the database cannot be read: "
                            + DatabaseFailure.explain(e)
                                    .replaceAll("\\s*\\R\\s*", " ")
                                    .replace(location, "PLACE"),
                    e);
        }
    }

    /** Asks the drivers directly, because {@code DriverManager} ignores the drivers of another class loader. */
    private Connection connect(String location, ClassLoader loader) throws SQLException {
        Properties login = new Properties();
        Optional.ofNullable(user).ifPresent(name -> login.setProperty("user", name));
        Optional.ofNullable(System.getenv(PASSWORD_VARIABLE))
                .ifPresent(password -> login.setProperty("password", password));
        DriverManager.setLoginTimeout(TIMEOUT_SECONDS);
        hideInDriverLog(location);
        for (Driver driver : ServiceLoader.load(Driver.class, loader)) {
            Connection connection = driver.connect(location, login);
            if (connection != null) {
                return connection;
            }
        }
        throw new IllegalArgumentException("no JDBC driver accepts the URL. Name the driver's jar with --driver");
    }

    /** PostgreSQL's driver logs a malformed URL with its password, through {@code java.util.logging}. */
    private static void hideInDriverLog(String location) {
        for (Handler handler : Logger.getLogger("").getHandlers()) {
            handler.setFilter(record -> {
                String message = String.valueOf(new SimpleFormatter().formatMessage(record));
                record.setMessage(message.replace(location, "PLACE"));
                record.setParameters(new Object[0]);
                return true;
            });
        }
    }

    private static <T> T inBucket(String location, ClassLoader loader, Action<T> action) throws IOException {
        try {
            URI uri = new URI(location);
            Class<?> type = loader.loadClass("io.elastickv.s3.S3MeetingPlace");
            MeetingPlace place = (MeetingPlace) type.getMethod("of", URI.class).invoke(null, uri);
            try {
                return action.apply(place);
            } finally {
                type.getMethod("close").invoke(place);
            }
        } catch (URISyntaxException e) {
            throw new IllegalArgumentException("PLACE is not a valid URI: " + e.getReason(), e);
        } catch (InvocationTargetException e) {
            if (e.getTargetException() instanceof LinkageError missing) {
                throw missing;
            }
            throw new IllegalArgumentException(CommandLines.firstLine(e.getTargetException()), e);
        } catch (ReflectiveOperationException e) {
            throw new IllegalArgumentException(
                    "S3 needs elastickv-s3 and its dependencies. Name the directory of these jars with --driver", e);
        }
    }
}
