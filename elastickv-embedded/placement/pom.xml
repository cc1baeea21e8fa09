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

    <artifactId>elastickv-embedded-placement</artifactId>
    <name>Elastickv embedded: placement</name>
    <description>The catalog, the planner that decides on splits, merges and moves, and their driver.</description>

    <properties>
        <test.forks>2</test.forks>
        <!-- A simulation runs one thread at a time, and creates mostly short-lived objects. -->
        <test.collector>-XX:+UseSerialGC -Xmn400m</test.collector>
    </properties>

    <dependencies>
        <dependency>
            <groupId>io.elastickv</groupId>
            <artifactId>elastickv-embedded-state</artifactId>
            <version>${project.version}</version>
        </dependency>
        <dependency>
            <groupId>io.elastickv</groupId>
            <artifactId>elastickv-embedded-net</artifactId>
            <version>${project.version}</version>
        </dependency>
        <dependency>
            <groupId>io.elastickv</groupId>
            <artifactId>elastickv-embedded-base</artifactId>
            <version>${project.version}</version>
            <type>test-jar</type>
            <scope>test</scope>
        </dependency>
    </dependencies>
</project>
