package io.elastickv.vertx;

import org.junit.ClassRule;
import org.junit.rules.TestRule;
import org.junit.runner.RunWith;
import org.junit.runners.Suite;

/** The quick parts of {@link VertxSuite}. */
@RunWith(Suite.class)
@Suite.SuiteClasses({VertxSuite.Maps.class, VertxSuite.Locks.class, VertxSuite.Counters.class, VertxSuite.Tracer.class})
public final class VertxSelectionIT {
    @ClassRule
    public static final TestRule CLUSTER = TestNodes.CLUSTER;
}
