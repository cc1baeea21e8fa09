package io.elastickv.embedded.internal.common;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Hashtable;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import javax.naming.Context;
import javax.naming.NameNotFoundException;
import javax.naming.NamingException;
import javax.naming.directory.Attribute;
import javax.naming.directory.DirContext;
import javax.naming.directory.InitialDirContext;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Resolves a host name with the JDK's JNDI DNS client, which has no cache. The name servers, the search domains and the
 * {@code ndots} option come from {@code resolv.conf}, so the result matches that of the operating system's resolver.
 */
final class DirectDns {
    private static final Logger LOG = LoggerFactory.getLogger(DirectDns.class);

    private final Path resolvConf;
    private final Path hostsFile;
    private final int port;

    DirectDns(Path resolvConf, Path hostsFile, int port) {
        this.resolvConf = resolvConf;
        this.hostsFile = hostsFile;
        this.port = port;
    }

    /**
     * Returns the addresses of a host. An empty list tells the caller to use the operating system's resolver instead.
     * The list is empty in three cases:
     *
     * <ul>
     *   <li>The hosts file defines the name.
     *   <li>DNS does not know the name.
     *   <li>The query failed.
     * </ul>
     */
    List<InetAddress> lookUp(String host) {
        try {
            if (lines(hostsFile).stream().flatMap(List::stream).anyMatch(host::equalsIgnoreCase)) {
                return List.of();
            }
            List<List<String>> settings = lines(resolvConf);
            String servers = settings.stream()
                    .filter(line -> line.get(0).equals("nameserver"))
                    .map(line -> line.get(1).contains(":") ? "[" + line.get(1) + "]" : line.get(1))
                    .map(server -> "dns://" + server + ":" + port)
                    .collect(Collectors.joining(" "));
            return servers.isEmpty() ? List.of() : query(servers, host, candidates(host, settings));
        } catch (IOException | NamingException | IllegalArgumentException e) {
            LOG.debug("The direct DNS query for {} failed; using the JVM's resolver instead", host, e);
            return List.of();
        }
    }

    /** Returns the words of each line that has at least two words, without comments. */
    private static List<List<String>> lines(Path file) throws IOException {
        if (!Files.exists(file)) {
            return List.of();
        }
        return Files.readAllLines(file, ISO_8859_1).stream()
                .map(line -> List.of(line.replaceFirst("[#;].*", "").strip().split("\\s+")))
                .filter(words -> words.size() > 1)
                .toList();
    }

    /** Returns the fully qualified names to try, in the order that resolv.conf(5) specifies. */
    private static List<String> candidates(String host, List<List<String>> settings) {
        if (host.endsWith(".")) {
            return List.of(host);
        }
        List<String> domains = List.of();
        int ndots = 1;
        for (List<String> line : settings) {
            if (line.get(0).equals("search") || line.get(0).equals("domain")) {
                domains = line.subList(1, line.size());
            }
            for (String word : line) {
                if (word.startsWith("ndots:")) {
                    ndots = Integer.parseInt(word.substring("ndots:".length()));
                }
            }
        }
        List<String> names = new ArrayList<>();
        domains.forEach(domain -> names.add(domain.equals(".") ? host : host + "." + domain));
        long dots = host.chars().filter(c -> c == '.').count();
        names.add(dots >= ndots ? 0 : names.size(), host);
        return names;
    }

    @SuppressWarnings({"JdkObsolete", "BanJNDI"}) // JNDI requires a Hashtable. DNS records contain no Java objects.
    private static List<InetAddress> query(String servers, String host, List<String> names)
            throws NamingException, IOException {
        DirContext dns = new InitialDirContext(new Hashtable<>(Map.of(
                Context.INITIAL_CONTEXT_FACTORY,
                "com.sun.jndi.dns.DnsContextFactory",
                Context.PROVIDER_URL,
                servers,
                "com.sun.jndi.dns.timeout.retries",
                "1")));
        try {
            List<String> types = Boolean.getBoolean("java.net.preferIPv4Stack") ? List.of("A") : List.of("A", "AAAA");
            List<InetAddress> found = new ArrayList<>();
            for (int i = 0; i < names.size() && found.isEmpty(); i++) {
                for (String type : types) {
                    for (Object address : records(dns, names.get(i), type)) {
                        found.add(InetAddress.getByAddress(
                                host, InetAddress.getByName(address.toString()).getAddress()));
                    }
                }
            }
            return found;
        } finally {
            dns.close();
        }
    }

    @SuppressWarnings("BanJNDI") // DNS records contain no Java objects.
    private static List<?> records(DirContext dns, String name, String type) throws NamingException {
        try {
            // The overload that takes a String would interpret a name with a colon or a slash as a URL or a path.
            Attribute records = dns.getAttributes(dns.getNameParser("").parse(name), new String[] {type})
                    .get(type);
            return records == null ? List.of() : Collections.list(records.getAll());
        } catch (NameNotFoundException e) {
            return List.of();
        }
    }
}
