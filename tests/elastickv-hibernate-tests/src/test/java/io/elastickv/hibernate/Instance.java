package io.elastickv.hibernate;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.elastickv.api.ElastickvNode;
import jakarta.persistence.EntityManagerFactory;
import jakarta.persistence.LockModeType;
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.sql.Connection;
import java.time.Duration;
import org.hibernate.Session;
import org.hibernate.SessionFactory;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;

/** A Spring Boot JPA application that runs one command for each line of its input, and prints one number. */
@EnableAutoConfiguration
public final class Instance {
    public static void main(String[] arguments) throws Exception {
        PrintStream answers = System.out;
        System.setOut(System.err);
        // Identity hash codes depend on how many a thread has generated, and would often agree by chance.
        for (long i = ProcessHandle.current().pid() % 1000; i > 0; i--) {
            var unused = new Object().hashCode();
        }
        try (var context = SpringApplication.run(Instance.class, arguments)) {
            SessionFactory factory = context.getBean(EntityManagerFactory.class).unwrap(SessionFactory.class);
            var input = new BufferedReader(new InputStreamReader(System.in, UTF_8));
            for (String line = input.readLine(); line != null; line = input.readLine()) {
                String[] words = line.split(" ", 2);
                if (line.equals("ready")) {
                    context.getBean(ElastickvNode.class).awaitReady(Duration.ofMinutes(3));
                    answers.println(0);
                } else {
                    var type =
                            Class.forName(Rows.class.getName() + "$" + words[1]).asSubclass(Rows.Row.class);
                    Rows.Row blank = type.getDeclaredConstructor().newInstance();
                    answers.println(factory.<Long>fromTransaction(session -> run(session, words[0], blank)));
                }
            }
        }
    }

    private static long run(Session session, String command, Rows.Row blank) {
        var type = blank.getClass();
        switch (command) {
            case "find" -> {
                Rows.Row row = session.find(type, Rows.KEY);
                return row == null ? -1 : row.amount;
            }
            case "query" -> {
                return session.createQuery(
                                "select amount from " + type.getSimpleName() + " where id.weekday = :day", Long.class)
                        .setParameter("day", Rows.KEY.weekday())
                        .setCacheable(true)
                        .getSingleResult();
            }
            case "update" -> {
                return increment(session, type);
            }
            case "insert" -> session.persist(blank);
            case "delete" -> session.remove(session.find(type, Rows.KEY));
            case "rollback" -> {
                increment(session, type);
                session.getTransaction().rollback();
                session.beginTransaction();
            }
            case "commit-and-die" -> {
                increment(session, type);
                session.doWork(Connection::commit);
                Runtime.getRuntime().halt(1);
            }
            case "evict" -> session.getSessionFactory().getCache().evictEntityData(type);
            case "clear" -> session.getSessionFactory().getCache().evictAllRegions();
            case "statements" -> {
                return session.getSessionFactory().getStatistics().getPrepareStatementCount();
            }
            default -> throw new IllegalArgumentException(command);
        }
        return 0;
    }

    private static long increment(Session session, Class<? extends Rows.Row> type) {
        Rows.Row row = session.find(type, Rows.KEY, LockModeType.PESSIMISTIC_WRITE);
        row.amount++;
        session.flush();
        return row.amount;
    }
}
