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

    <artifactId>elastickv-embedded-race-tests</artifactId>
    <name>Elastickv embedded: race tests</name>
    <description>The Lincheck tests, which have their own module because Lincheck instruments its JVM.</description>

    <properties>
        <!-- The stress tests keep the optimizing compiler at every level. It would slow the model checker down. -->
        <it.jvmFlags/>
        <unit.jvmFlags>--add-opens=java.base/java.util=ALL-UNNAMED -Dlincheck.logLevel=ERROR -XX:TieredStopAtLevel=1 -XX:ReservedCodeCacheSize=240m</unit.jvmFlags>
        <!-- Lincheck's dependencies disagree on their versions, and no other module gets them. -->
        <enforcer.skipRules>dependencyConvergence,requireUpperBoundDeps</enforcer.skipRules>
    </properties>

    <dependencies>
        <dependency>
            <groupId>org.jetbrains.lincheck</groupId>
            <artifactId>lincheck</artifactId>
            <version>${lincheck.version}</version>
            <scope>test</scope>
        </dependency>
        <dependency>
            <groupId>io.elastickv</groupId>
            <artifactId>elastickv-embedded-routing</artifactId>
            <version>${project.version}</version>
            <scope>test</scope>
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
            <artifactId>elastickv-embedded-raft</artifactId>
            <version>${project.version}</version>
            <type>test-jar</type>
            <scope>test</scope>
        </dependency>
        <dependency>
            <groupId>io.elastickv</groupId>
            <artifactId>elastickv-embedded-routing</artifactId>
            <version>${project.version}</version>
            <type>test-jar</type>
            <scope>test</scope>
        </dependency>
    </dependencies>
</project>
