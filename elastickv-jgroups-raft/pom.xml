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
    <description>A replication engine on the application's JGroups. The log, elections, replication, snapshots and
        membership are Elastickv's own code, inside subclasses that keep jgroups-raft's messages and tools, because the
        unmodified library can lose acknowledged writes.</description>

    <properties>
        <module.name>io.elastickv.jgroupsraft</module.name>
        <!-- Most tests of this module wait for half of their time. -->
        <it.forks>3</it.forks>
        <it.runOrder>reversealphabetical</it.runOrder>
        <test.forks>2</test.forks>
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
        <!-- This dependency is optional, because the jar contains a copy of it (ADR 0025). -->
        <dependency>
            <groupId>org.jgroups</groupId>
            <artifactId>jgroups-raft</artifactId>
            <optional>true</optional>
        </dependency>
        <dependency>
            <groupId>org.slf4j</groupId>
            <artifactId>slf4j-api</artifactId>
        </dependency>
        <dependency>
            <groupId>io.elastickv</groupId>
            <artifactId>elastickv-embedded-test-support</artifactId>
            <type>test-jar</type>
            <scope>test</scope>
        </dependency>
        <dependency>
            <groupId>io.elastickv</groupId>
            <artifactId>elastickv-embedded-cluster-tests</artifactId>
            <version>${project.version}</version>
            <type>test-jar</type>
            <scope>test</scope>
        </dependency>
        <dependency>
            <groupId>io.elastickv</groupId>
            <artifactId>elastickv-rocksdb</artifactId>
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
            <!-- Copies jgroups-raft without its Log4j files, which would replace the application's configuration. -->
            <plugin>
                <groupId>org.apache.maven.plugins</groupId>
                <artifactId>maven-dependency-plugin</artifactId>
                <executions>
                    <execution>
                        <id>copy-jgroups-raft</id>
                        <phase>process-classes</phase>
                        <goals>
                            <goal>unpack-dependencies</goal>
                        </goals>
                        <configuration>
                            <includeGroupIds>org.jgroups</includeGroupIds>
                            <includeArtifactIds>jgroups-raft</includeArtifactIds>
                            <includes>org/**,raft.xml,*.xsd,META-INF/maven/**/pom.properties</includes>
                            <outputDirectory>${project.build.outputDirectory}</outputDirectory>
                            <overWriteReleases>true</overWriteReleases>
                        </configuration>
                    </execution>
                    <execution>
                        <id>copy-license-of-jgroups-raft</id>
                        <phase>process-classes</phase>
                        <goals>
                            <goal>unpack-dependencies</goal>
                        </goals>
                        <configuration>
                            <includeGroupIds>org.jgroups</includeGroupIds>
                            <includeArtifactIds>jgroups-raft</includeArtifactIds>
                            <includes>LICENSE</includes>
                            <outputDirectory>${project.build.outputDirectory}/org/jgroups/raft</outputDirectory>
                            <overWriteReleases>true</overWriteReleases>
                        </configuration>
                    </execution>
                </executions>
            </plugin>
            <!-- Runs tests of elastickv-embedded on this engine. Their clusters find JGroupsTestEngine as a service. -->
            <plugin>
                <groupId>org.apache.maven.plugins</groupId>
                <artifactId>maven-failsafe-plugin</artifactId>
                <configuration>
                    <dependenciesToScan>
                        <dependency>io.elastickv:elastickv-embedded-cluster-tests</dependency>
                    </dependenciesToScan>
                    <includes>
                        <include>io/elastickv/jgroupsraft/**/*IT.java</include>
                        <include>io/elastickv/embedded/it/fault/ClockIT.java</include>
                        <include>io/elastickv/embedded/it/fault/CorruptionMatrixIT.java</include>
                        <include>io/elastickv/embedded/it/fault/DescriptorShortageIT.java</include>
                        <include>io/elastickv/embedded/it/fault/DiskFullIT.java</include>
                        <include>io/elastickv/embedded/it/fault/FaultsIT.java</include>
                        <include>io/elastickv/embedded/it/fault/FullNodeRemovalIT.java</include>
                        <include>io/elastickv/embedded/it/fault/LinearizabilityIT.java</include>
                        <include>io/elastickv/embedded/it/fault/ProcessPauseIT.java</include>
                        <include>io/elastickv/embedded/it/fault/ReplicationSafetyIT.java</include>
                        <include>io/elastickv/embedded/it/fault/SnapshotMemoryIT.java</include>
                        <include>io/elastickv/embedded/it/store/OffHeapRangesIT.java</include>
                        <include>io/elastickv/embedded/it/store/OffHeapStoreIT.java</include>
                    </includes>
                </configuration>
            </plugin>
        </plugins>
    </build>

    <profiles>
        <!-- Adds the shared tests that CI does not repeat. They run even if test.groups selects other tags. -->
        <profile>
            <id>extended</id>
            <build>
                <plugins>
                    <plugin>
                        <groupId>org.apache.maven.plugins</groupId>
                        <artifactId>maven-failsafe-plugin</artifactId>
                        <executions>
                            <execution>
                                <id>extended</id>
                                <goals>
                                    <goal>integration-test</goal>
                                    <goal>verify</goal>
                                </goals>
                                <configuration>
                                    <groups combine.self="override"/>
                                    <includes combine.self="override">
                                        <include>io/elastickv/embedded/it/fault/SnapshotSafetyIT.java</include>
                                        <include>io/elastickv/embedded/it/lock/CoordinationIT.java</include>
                                        <include>io/elastickv/embedded/it/lock/LockOutageIT.java</include>
                                        <include>io/elastickv/embedded/it/node/AnyPortIT.java</include>
                                        <include>io/elastickv/embedded/it/node/BackupIT.java</include>
                                        <include>io/elastickv/embedded/it/node/CheckpointIT.java</include>
                                        <include>io/elastickv/embedded/it/node/DirectoryIT.java</include>
                                        <include>io/elastickv/embedded/it/node/DirectoryOwnerIT.java</include>
                                        <include>io/elastickv/embedded/it/node/DiskSpaceIT.java</include>
                                        <include>io/elastickv/embedded/it/node/MembersIT.java</include>
                                        <include>io/elastickv/embedded/it/node/NodeStatisticsIT.java</include>
                                        <include>io/elastickv/embedded/it/queue/QueueIT.java</include>
                                        <include>io/elastickv/embedded/it/queue/QueueJobsIT.java</include>
                                        <include>io/elastickv/embedded/it/queue/TopicsOnClusterIT.java</include>
                                        <include>io/elastickv/embedded/it/store/BackpressureIT.java</include>
                                        <include>io/elastickv/embedded/it/store/CallbackExecutorIT.java</include>
                                        <include>io/elastickv/embedded/it/store/CountersIT.java</include>
                                        <include>io/elastickv/embedded/it/store/EvictionOrderIT.java</include>
                                        <include>io/elastickv/embedded/it/store/HeapRangesIT.java</include>
                                        <include>io/elastickv/embedded/it/store/HeapStoreIT.java</include>
                                        <include>io/elastickv/embedded/it/store/HiddenEntriesIT.java</include>
                                        <include>io/elastickv/embedded/it/store/InventoryIT.java</include>
                                        <include>io/elastickv/embedded/it/store/JdkContractsIT.java</include>
                                        <include>io/elastickv/embedded/it/store/MapPolicyIT.java</include>
                                        <include>io/elastickv/embedded/it/store/MapsIT.java</include>
                                        <include>io/elastickv/embedded/it/store/SecondaryIndexIT.java</include>
                                        <include>io/elastickv/embedded/it/transaction/CommitProtocolIT.java</include>
                                        <include>io/elastickv/embedded/it/transaction/ConcurrentSnapshotsIT.java</include>
                                        <include>io/elastickv/embedded/it/transaction/ExecutorIT.java</include>
                                        <include>io/elastickv/embedded/it/transaction/ExecutorLimitsIT.java</include>
                                        <include>io/elastickv/embedded/it/transaction/FunctionsIT.java</include>
                                        <include>io/elastickv/embedded/it/transaction/TransactionReadsIT.java</include>
                                        <include>io/elastickv/embedded/it/transaction/TransactionsIT.java</include>
                                        <include>io/elastickv/embedded/it/watch/WatchHistoryIT.java</include>
                                        <include>io/elastickv/embedded/it/watch/WatchIT.java</include>
                                        <include>io/elastickv/embedded/it/watch/WatchListenerIT.java</include>
                                        <include>io/elastickv/embedded/it/watch/WatchPreviousValuesIT.java</include>
                                        <include>io/elastickv/embedded/it/watch/WatchStartIT.java</include>
                                    </includes>
                                </configuration>
                            </execution>
                            <!-- Runs this engine on the disk storage. -->
                            <execution>
                                <id>disk</id>
                                <goals>
                                    <goal>integration-test</goal>
                                    <goal>verify</goal>
                                </goals>
                                <configuration>
                                    <groups combine.self="override"/>
                                    <reportNameSuffix>disk</reportNameSuffix>
                                    <systemPropertyVariables>
                                        <elastickv.test.storage>DISK</elastickv.test.storage>
                                    </systemPropertyVariables>
                                    <includes combine.self="override">
                                        <include>io/elastickv/embedded/it/store/OffHeapStoreIT.java</include>
                                        <include>io/elastickv/embedded/it/node/CheckpointIT.java</include>
                                    </includes>
                                </configuration>
                            </execution>
                            <execution>
                                <id>extended-alone</id>
                                <goals>
                                    <goal>integration-test</goal>
                                    <goal>verify</goal>
                                </goals>
                                <configuration>
                                    <groups combine.self="override"/>
                                    <forkCount>1</forkCount>
                                    <includes combine.self="override">
                                        <include>io/elastickv/embedded/it/fault/ServicesChaosIT.java</include>
                                        <include>io/elastickv/embedded/it/lock/SessionsIT.java</include>
                                        <include>io/elastickv/embedded/it/transaction/WaitQueuesIT.java</include>
                                    </includes>
                                </configuration>
                            </execution>
                        </executions>
                    </plugin>
                </plugins>
            </build>
        </profile>
    </profiles>
</project>
