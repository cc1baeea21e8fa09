<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
    <modelVersion>4.0.0</modelVersion>

    <parent>
        <groupId>io.elastickv</groupId>
        <artifactId>elastickv-embedded-parent</artifactId>
        <version>${revision}</version>
        <relativePath>../parent</relativePath>
    </parent>

    <artifactId>elastickv-embedded-simulation</artifactId>
    <name>Elastickv embedded: simulation</name>
    <description>The deterministic simulation of whole clusters on virtual time.</description>

    <properties>
        <test.forks>2</test.forks>
        <test.runOrder>reversealphabetical</test.runOrder>
        <!-- A simulation runs one thread at a time, and creates mostly short-lived objects. -->
        <test.collector>-XX:+UseSerialGC -Xmn400m</test.collector>
    </properties>

    <dependencies>
        <dependency>
            <groupId>io.elastickv</groupId>
            <artifactId>elastickv-embedded-test-support</artifactId>
            <type>test-jar</type>
        </dependency>
        <!-- The near cache needs Caffeine when the tests run on unshaded classes. -->
        <dependency>
            <groupId>com.github.ben-manes.caffeine</groupId>
            <artifactId>caffeine</artifactId>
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
            <groupId>com.google.jimfs</groupId>
            <artifactId>jimfs</artifactId>
            <version>${jimfs.version}</version>
            <scope>test</scope>
        </dependency>
    </dependencies>
</project>
