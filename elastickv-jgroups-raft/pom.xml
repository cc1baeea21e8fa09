<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
    <modelVersion>4.0.0</modelVersion>

    <parent>
        <groupId>io.elastickv</groupId>
        <artifactId>elastickv-parent</artifactId>
        <version>${revision}</version>
    </parent>

    <artifactId>elastickv-jgroups-raft</artifactId>
    <name>Elastickv on jgroups-raft</name>
    <description>A replication engine for Elastickv that runs jgroups-raft on the application's JGroups.</description>

    <properties>
        <module.name>io.elastickv.jgroupsraft</module.name>
    </properties>

    <dependencies>
        <dependency>
            <groupId>io.elastickv</groupId>
            <artifactId>elastickv-api</artifactId>
        </dependency>
        <dependency>
            <groupId>io.elastickv</groupId>
            <artifactId>elastickv-embedded</artifactId>
        </dependency>
        <dependency>
            <groupId>org.jgroups</groupId>
            <artifactId>jgroups</artifactId>
        </dependency>
        <dependency>
            <groupId>org.jgroups</groupId>
            <artifactId>jgroups-raft</artifactId>
        </dependency>
        <dependency>
            <groupId>org.slf4j</groupId>
            <artifactId>slf4j-api</artifactId>
        </dependency>
        <dependency>
            <groupId>io.elastickv</groupId>
            <artifactId>elastickv-embedded</artifactId>
            <type>test-jar</type>
            <scope>test</scope>
        </dependency>
        <!-- The near cache needs Caffeine when the tests run on the unshaded classes of elastickv-embedded. -->
        <dependency>
            <groupId>com.github.ben-manes.caffeine</groupId>
            <artifactId>caffeine</artifactId>
            <scope>test</scope>
        </dependency>
        <!-- The shared JdkContractsIT needs the next two libraries. The exclusions are those of elastickv-embedded. -->
        <dependency>
            <groupId>com.google.guava</groupId>
            <artifactId>guava-testlib</artifactId>
            <version>${guava-testlib.version}</version>
            <scope>test</scope>
            <exclusions>
                <exclusion>
                    <groupId>org.hamcrest</groupId>
                    <artifactId>hamcrest-core</artifactId>
                </exclusion>
            </exclusions>
        </dependency>
        <dependency>
            <groupId>org.reactivestreams</groupId>
            <artifactId>reactive-streams-tck-flow</artifactId>
            <version>${reactive-streams.version}</version>
            <scope>test</scope>
            <exclusions>
                <exclusion>
                    <groupId>com.google.inject</groupId>
                    <artifactId>guice</artifactId>
                </exclusion>
                <exclusion>
                    <groupId>org.apache.ant</groupId>
                    <artifactId>ant</artifactId>
                </exclusion>
                <exclusion>
                    <groupId>junit</groupId>
                    <artifactId>junit</artifactId>
                </exclusion>
            </exclusions>
        </dependency>
    </dependencies>

    <build>
        <plugins>
            <!-- Runs tests of elastickv-embedded on this engine. Their clusters find JGroupsTestEngine as a service. -->
            <plugin>
                <groupId>org.apache.maven.plugins</groupId>
                <artifactId>maven-failsafe-plugin</artifactId>
                <configuration>
                    <dependenciesToScan>
                        <dependency>io.elastickv:elastickv-embedded</dependency>
                    </dependenciesToScan>
                    <includes>
                        <include>io/elastickv/jgroupsraft/**/*IT.java</include>
                        <include>io/elastickv/embedded/AnyPortIT.java</include>
                        <include>io/elastickv/embedded/BackupIT.java</include>
                        <include>io/elastickv/embedded/ClockIT.java</include>
                        <include>io/elastickv/embedded/CoordinationIT.java</include>
                        <include>io/elastickv/embedded/DirectoryIT.java</include>
                        <include>io/elastickv/embedded/DirectoryOwnerIT.java</include>
                        <include>io/elastickv/embedded/ExecutorIT.java</include>
                        <include>io/elastickv/embedded/FunctionsIT.java</include>
                        <include>io/elastickv/embedded/HiddenEntriesIT.java</include>
                        <include>io/elastickv/embedded/InventoryIT.java</include>
                        <include>io/elastickv/embedded/JdkContractsIT.java</include>
                        <include>io/elastickv/embedded/MapsIT.java</include>
                        <include>io/elastickv/embedded/NodeStatisticsIT.java</include>
                        <include>io/elastickv/embedded/OffHeapRangesIT.java</include>
                        <include>io/elastickv/embedded/OffHeapStoreIT.java</include>
                        <include>io/elastickv/embedded/SessionsIT.java</include>
                        <include>io/elastickv/embedded/TransactionsIT.java</include>
                        <include>io/elastickv/embedded/WaitQueuesIT.java</include>
                        <include>io/elastickv/embedded/WatchIT.java</include>
                    </includes>
                </configuration>
            </plugin>
        </plugins>
    </build>

    <profiles>
        <!-- Adds the shared tests that do not fit into the time limit of CI. -->
        <profile>
            <id>extended</id>
            <build>
                <plugins>
                    <plugin>
                        <groupId>org.apache.maven.plugins</groupId>
                        <artifactId>maven-failsafe-plugin</artifactId>
                        <configuration>
                            <includes combine.children="append">
                                <include>io/elastickv/embedded/BackpressureIT.java</include>
                                <include>io/elastickv/embedded/CallbackExecutorIT.java</include>
                                <include>io/elastickv/embedded/CheckpointIT.java</include>
                                <include>io/elastickv/embedded/CommitProtocolIT.java</include>
                                <include>io/elastickv/embedded/ConcurrentSnapshotsIT.java</include>
                                <include>io/elastickv/embedded/CorruptionMatrixIT.java</include>
                                <include>io/elastickv/embedded/DiskFullIT.java</include>
                                <include>io/elastickv/embedded/DiskSpaceIT.java</include>
                                <include>io/elastickv/embedded/EvictionOrderIT.java</include>
                                <include>io/elastickv/embedded/ExecutorLimitsIT.java</include>
                                <include>io/elastickv/embedded/FaultsIT.java</include>
                                <include>io/elastickv/embedded/HeapRangesIT.java</include>
                                <include>io/elastickv/embedded/HeapStoreIT.java</include>
                                <include>io/elastickv/embedded/LinearizabilityIT.java</include>
                                <include>io/elastickv/embedded/LockOutageIT.java</include>
                                <include>io/elastickv/embedded/QueueIT.java</include>
                                <include>io/elastickv/embedded/ReplicationSafetyIT.java</include>
                                <include>io/elastickv/embedded/ServicesChaosIT.java</include>
                                <include>io/elastickv/embedded/SnapshotSafetyIT.java</include>
                                <include>io/elastickv/embedded/TransactionReadsIT.java</include>
                                <include>io/elastickv/embedded/WatchHistoryIT.java</include>
                                <include>io/elastickv/embedded/WatchListenerIT.java</include>
                                <include>io/elastickv/embedded/WatchPreviousValuesIT.java</include>
                                <include>io/elastickv/embedded/WatchStartIT.java</include>
                            </includes>
                        </configuration>
                    </plugin>
                </plugins>
            </build>
        </profile>
    </profiles>
</project>
