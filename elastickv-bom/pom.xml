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

    <artifactId>elastickv-bom</artifactId>
    <packaging>pom</packaging>
    <name>Elastickv BOM</name>
    <description>The versions of the modules that belong together.</description>
    <dependencyManagement>
        <dependencies>
            <dependency>
                <groupId>io.elastickv</groupId>
                <artifactId>elastickv-api</artifactId>
                <version>${project.version}</version>
            </dependency>
            <dependency>
                <groupId>io.elastickv</groupId>
                <artifactId>elastickv-embedded</artifactId>
                <version>${project.version}</version>
            </dependency>
            <dependency>
                <groupId>io.elastickv</groupId>
                <artifactId>elastickv-redis-adapter</artifactId>
                <version>${project.version}</version>
            </dependency>
            <dependency>
                <groupId>io.elastickv</groupId>
                <artifactId>elastickv-micrometer</artifactId>
                <version>${project.version}</version>
            </dependency>
            <dependency>
                <groupId>io.elastickv</groupId>
                <artifactId>elastickv-spring-boot-starter</artifactId>
                <version>${project.version}</version>
            </dependency>
        </dependencies>
    </dependencyManagement>
    <build>
        <plugins>
            <!-- Published without the parent, or it would set the versions of an application's other libraries. -->
            <plugin>
                <groupId>org.codehaus.mojo</groupId>
                <artifactId>flatten-maven-plugin</artifactId>
                <configuration>
                    <flattenMode>ossrh</flattenMode>
                    <pomElements>
                        <dependencyManagement>interpolate</dependencyManagement>
                        <dependencies>remove</dependencies>
                        <profiles>remove</profiles>
                    </pomElements>
                </configuration>
            </plugin>
        </plugins>
    </build>
</project>
