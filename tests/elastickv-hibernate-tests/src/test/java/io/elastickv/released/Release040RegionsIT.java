package io.elastickv.released;

import io.elastickv.api.ElastickvNode;
import jakarta.persistence.ElementCollection;
import jakarta.persistence.Entity;
import jakarta.persistence.Id;
import java.time.Duration;
import java.util.HashSet;
import java.util.Properties;
import java.util.Set;
import org.hibernate.annotations.Cache;
import org.hibernate.annotations.CacheConcurrencyStrategy;
import org.hibernate.annotations.NaturalId;
import org.hibernate.annotations.NaturalIdCache;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests the regions that release 0.4.0 stored. Their entries do not say which mapping wrote them, so the tests expect
 * correct reads, but no hits on these entries.
 */
@Tag("extended")
final class Release040RegionsIT extends ReleasedRegionsContract {
    /** The archives of all releases contain the name of this class, so the class must not move. */
    @Entity(name = "Book")
    @Cache(region = "books", usage = CacheConcurrencyStrategy.READ_WRITE)
    @NaturalIdCache(region = "codes")
    static class Book {
        @Id
        long id;

        @NaturalId
        String code;

        String title;

        @ElementCollection
        @Cache(region = "tags", usage = CacheConcurrencyStrategy.READ_WRITE)
        Set<String> tags = new HashSet<>();
    }

    Release040RegionsIT() {
        super("2607cb1f.zip", 17);
    }

    @Test
    void theRegionsWorkBeforeTheNewClusterVersionIsActive() throws Exception {
        Properties notes = travelTo("killed", Duration.ZERO);
        ElastickvNode node = open("killed");
        node.admin().holdUpgrade(PATIENCE);
        keepUsing(node, notes);
    }
}
