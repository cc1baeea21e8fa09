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
</project>
