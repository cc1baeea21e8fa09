package io.elastickv.embedded;

import io.elastickv.api.ElastickvNode;
import java.util.Properties;
import org.junit.jupiter.api.Test;

/** Tests the {@link ReleasedContents} that a release wrote with one engine and one storage. */
abstract class ReleasedContentsContract extends ReleasedDataContract {
    private final ReleasedContents contents;
    private final int size;

    ReleasedContentsContract(ReleasedContents contents, String archive, TestEngine engine, int subnet, int size) {
        super(archive, engine, subnet, size);
        this.contents = contents;
        this.size = size;
    }

    @Override
    protected final void write(ElastickvNode node, Properties notes) {
        contents.write(node, clock(), notes);
        if (contents.hasMembers()) {
            try (ElastickvNode visitor = startClient("visitor")) {
                ReleasedMembers.join(visitor, notes);
            }
        }
    }

    @Override
    protected final void check(ElastickvNode node, Properties notes, Source source) {
        contents.check(node, clock(), notes);
        if (contents.hasMembers() && source != Source.BACKUP) {
            ReleasedMembers.check(node, notes, size);
        }
    }

    @Override
    protected final void keepUsing(ElastickvNode node, Properties notes) throws Exception {
        contents.keepUsing(node, clock(), notes);
    }

    @Test
    final void delaysAndTimesToLiveEndAfterTheUpgrade() throws Exception {
        travelTo("killed", ReleasedContents.LIFETIME.multipliedBy(2));
        contents.checkAfterLifetime(open("killed"), clock());
    }
}
