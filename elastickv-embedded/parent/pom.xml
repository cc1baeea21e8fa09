<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
    <modelVersion>4.0.0</modelVersion>

    <parent>
        <groupId>io.elastickv</groupId>
        <artifactId>elastickv-parent</artifactId>
        <version>${revision}</version>
        <relativePath>../..</relativePath>
    </parent>

    <artifactId>elastickv-embedded-parent</artifactId>
    <packaging>pom</packaging>
    <name>Elastickv embedded: parent</name>
    <description>The common settings of the layers and test modules of elastickv-embedded. None is published.</description>

    <modules>
        <module>../base</module>
        <module>../raft</module>
        <module>../net</module>
        <module>../state</module>
        <module>../placement</module>
        <module>../routing</module>
        <module>../services</module>
        <module>../replicas</module>
        <module>../lifecycle</module>
        <module>../test-support</module>
        <module>../simulation</module>
        <module>../race-tests</module>
        <module>../cluster-tests</module>
    </modules>

    <properties>
        <maven.deploy.skip>true</maven.deploy.skip>
        <maven.javadoc.skip>true</maven.javadoc.skip>
    </properties>

    <build>
        <plugins>
            <plugin>
                <groupId>org.apache.maven.plugins</groupId>
                <artifactId>maven-jar-plugin</artifactId>
                <configuration>
                    <archive combine.self="override"/>
                </configuration>
                <executions>
                    <execution>
                        <id>test-jar</id>
                        <goals>
                            <goal>test-jar</goal>
                        </goals>
                        <configuration>
                            <!-- Maven resolves this jar for other modules even if no test is compiled. -->
                            <skip>false</skip>
                        </configuration>
                    </execution>
                </executions>
            </plugin>
        </plugins>
    </build>
</project>
