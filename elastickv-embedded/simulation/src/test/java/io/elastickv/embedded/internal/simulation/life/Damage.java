package io.elastickv.embedded.internal.simulation.life;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.elastickv.embedded.MeetingPlace;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** A fault that hits one object in the meeting place. */
record Damage(Part part, Kind kind) {
    enum Part {
        RECORD,
        HEAD,
        HEAD_COPY,
        TAIL,
        SEGMENT,
        SNAPSHOT
    }

    enum Kind {
        DELETE,
        TRUNCATE,
        FLIP
    }

    static Damage random(Life life) {
        List<Part> parts = life.chance(3) ? List.of(Part.SEGMENT, Part.SNAPSHOT) : List.of(Part.values());
        return new Damage(life.pick(parts), life.pick(List.of(Kind.values())));
    }

    /** Returns the names of the objects of this part. */
    List<String> targets(Life life) {
        Stream<String> records = life.database.logRecords.keySet().stream();
        Stream<String> streams =
                life.database.streams.keySet().stream().filter(life.log.read().streams()::contains);
        Stream<String> names = switch (part) {
            case RECORD -> Stream.of("cluster");
            case HEAD -> records.filter("log"::equals);
            case HEAD_COPY -> records.filter("log-copy"::equals);
            case TAIL -> records.filter(name -> name.startsWith("log-tail-"));
            case SEGMENT -> streams.filter(name -> !name.contains("-base"));
            case SNAPSHOT -> streams.filter(name -> name.contains("-base"));
        };
        return names.toList();
    }

    /** Damages one of the {@link #targets}, if there is any. Most often, a restore would read that object. */
    void inject(Life life) {
        List<String> all = targets(life);
        List<String> needed =
                all.stream().filter(life.log.readByRestore()::contains).toList();
        if (all.isEmpty()) {
            return;
        }
        String name = life.pick(needed.isEmpty() || life.chance(4) ? all : needed);
        life.trace("damage " + kind + " " + name);
        SimulatedDatabase database = life.database;
        database.tamper();
        switch (part) {
            case RECORD -> database.record = apply(life, database.record);
            case SEGMENT, SNAPSHOT -> database.streams.compute(name, (same, bytes) -> apply(life, bytes));
            default -> database.logRecords.compute(name, (same, entry) -> apply(life, entry));
        }
    }

    private MeetingPlace.@Nullable Entry apply(Life life, MeetingPlace.Entry entry) {
        byte[] bytes = apply(life, entry.text().getBytes(ISO_8859_1));
        if (bytes == null) {
            return null;
        }
        String text = new String(bytes, ISO_8859_1);
        // A store may derive the version from the text, or keep the version beside the text.
        return new MeetingPlace.Entry(text, life.chance(2) ? text : entry.version());
    }

    private byte @Nullable [] apply(Life life, byte[] bytes) {
        if (kind == Kind.DELETE || bytes.length == 0) {
            return null;
        }
        int position = life.chance(8) ? life.pick(List.of(0, bytes.length - 1)) : life.random.nextInt(bytes.length);
        if (kind == Kind.TRUNCATE) {
            return Arrays.copyOf(bytes, position);
        }
        byte[] flipped = bytes.clone();
        flipped[position] ^= (byte) (1 << life.random.nextInt(7));
        return flipped;
    }
}
