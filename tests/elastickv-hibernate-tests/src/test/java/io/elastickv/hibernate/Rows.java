package io.elastickv.hibernate;

import jakarta.persistence.Embeddable;
import jakarta.persistence.EmbeddedId;
import jakarta.persistence.Entity;
import jakarta.persistence.MappedSuperclass;
import jakarta.persistence.Version;
import java.io.Serializable;
import java.time.DayOfWeek;
import org.hibernate.annotations.Cache;
import org.hibernate.annotations.CacheConcurrencyStrategy;
import org.hibernate.annotations.Immutable;

/** One entity for each cache concurrency strategy. All have an enum in a composite key. */
final class Rows {
    static final Key KEY = new Key(DayOfWeek.MONDAY, 1);

    private Rows() {}

    @Embeddable
    record Key(DayOfWeek weekday, int shop) implements Serializable {}

    @MappedSuperclass
    abstract static class Row {
        @EmbeddedId
        Key id = KEY;

        long amount;
    }

    @Entity(name = "ReadOnly")
    @Immutable
    @Cache(usage = CacheConcurrencyStrategy.READ_ONLY)
    static class ReadOnly extends Row {}

    @Entity(name = "Nonstrict")
    @Cache(usage = CacheConcurrencyStrategy.NONSTRICT_READ_WRITE)
    static class Nonstrict extends Row {}

    @Entity(name = "ReadWrite")
    @Cache(usage = CacheConcurrencyStrategy.READ_WRITE)
    static class ReadWrite extends Row {}

    @Entity(name = "Versioned")
    @Cache(usage = CacheConcurrencyStrategy.READ_WRITE)
    static class Versioned extends Row {
        @Version
        int version;
    }

    @Entity(name = "Transactional")
    @Cache(usage = CacheConcurrencyStrategy.TRANSACTIONAL)
    static class Transactional extends Row {}
}
