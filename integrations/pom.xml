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

    <artifactId>elastickv-integrations</artifactId>
    <packaging>pom</packaging>
    <name>Elastickv integrations</name>
    <description>Builds the modules that connect Elastickv to other libraries and frameworks.</description>
    <properties>
        <maven.deploy.skip>true</maven.deploy.skip>
        <maven.install.skip>true</maven.install.skip>
    </properties>
    <modules>
        <module>elastickv-bucket4j</module>
        <module>elastickv-codecs</module>
        <module>elastickv-hibernate</module>
        <module>elastickv-jcache</module>
        <module>elastickv-junit</module>
        <module>elastickv-micrometer</module>
        <module>elastickv-shedlock</module>
        <module>elastickv-spring-boot-starter</module>
        <module>elastickv-spring-boot-test</module>
        <module>elastickv-spring-cache</module>
        <module>elastickv-spring-integration</module>
        <module>elastickv-spring-session</module>
        <module>elastickv-vertx</module>
    </modules>
</project>
