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

    <artifactId>elastickv-rocksdb</artifactId>
    <name>Elastickv on RocksDB</name>
    <description>A storage on disk, for more data than fits in memory.</description>

    <properties>
        <module.name>io.elastickv.rocksdb</module.name>
        <it.forks>3</it.forks>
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
            <groupId>org.rocksdb</groupId>
            <artifactId>rocksdbjni</artifactId>
            <version>${rocksdb.version}</version>
        </dependency>
        <dependency>
            <groupId>org.slf4j</groupId>
            <artifactId>slf4j-api</artifactId>
        </dependency>
        <dependency>
            <groupId>io.elastickv</groupId>
            <artifactId>elastickv-embedded-base</artifactId>
            <version>${project.version}</version>
            <type>test-jar</type>
            <scope>test</scope>
        </dependency>
        <dependency>
            <groupId>io.elastickv</groupId>
            <artifactId>elastickv-embedded-state</artifactId>
            <version>${project.version}</version>
            <type>test-jar</type>
            <scope>test</scope>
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
    </dependencies>

    <build>
        <plugins>
            <!-- Runs tests of elastickv-embedded on this storage. -->
            <plugin>
                <groupId>org.apache.maven.plugins</groupId>
                <artifactId>maven-failsafe-plugin</artifactId>
                <configuration>
                    <dependenciesToScan>
                        <dependency>io.elastickv:elastickv-embedded-cluster-tests</dependency>
                    </dependenciesToScan>
                    <systemPropertyVariables>
                        <elastickv.test.storage>DISK</elastickv.test.storage>
                    </systemPropertyVariables>
                    <includes>
                        <include>io/elastickv/rocksdb/**/*IT.java</include>
                        <include>io/elastickv/embedded/internal/node/MergeIT.java</include>
                        <include>io/elastickv/embedded/internal/node/SplitCrashIT.java</include>
                        <include>io/elastickv/embedded/it/store/OffHeapStoreIT.java</include>
                        <include>io/elastickv/embedded/it/store/OffHeapRangesIT.java</include>
                        <include>io/elastickv/embedded/it/transaction/FunctionsIT.java</include>
                        <include>io/elastickv/embedded/it/queue/QueueIT.java</include>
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
                                <include>io/elastickv/embedded/internal/node/SplitIT.java</include>
                                <include>io/elastickv/embedded/it/fault/AllLostPowerIT.java</include>
                                <include>io/elastickv/embedded/it/fault/FaultsIT.java</include>
                                <include>io/elastickv/embedded/it/fault/LinearizabilityIT.java</include>
                                <include>io/elastickv/embedded/it/fault/ProcessIT.java</include>
                                <include>io/elastickv/embedded/it/fault/SnapshotSafetyIT.java</include>
                                <include>io/elastickv/embedded/it/lock/CoordinationIT.java</include>
                                <include>io/elastickv/embedded/it/node/BackupIT.java</include>
                                <include>io/elastickv/embedded/it/node/CheckpointIT.java</include>
                                <include>io/elastickv/embedded/it/node/DiskSpaceIT.java</include>
                                <include>io/elastickv/embedded/it/placement/CatchUpIT.java</include>
                                <include>io/elastickv/embedded/it/placement/ElasticityIT.java</include>
                                <include>io/elastickv/embedded/it/queue/QueueJobsIT.java</include>
                                <include>io/elastickv/embedded/it/store/HiddenEntriesIT.java</include>
                                <include>io/elastickv/embedded/it/store/InventoryIT.java</include>
                                <include>io/elastickv/embedded/it/store/MapsIT.java</include>
                                <include>io/elastickv/embedded/it/store/SetsIT.java</include>
                                <include>io/elastickv/embedded/it/transaction/TransactionReadsIT.java</include>
                                <include>io/elastickv/embedded/it/transaction/TransactionsIT.java</include>
                                <include>io/elastickv/embedded/it/watch/WatchIT.java</include>
                            </includes>
                        </configuration>
                    </plugin>
                </plugins>
            </build>
        </profile>
    </profiles>
</project>
