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
    </dependencies>
</project>
