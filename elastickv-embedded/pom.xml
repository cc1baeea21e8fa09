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

    <artifactId>elastickv-embedded</artifactId>
    <name>Elastickv embedded</name>
    <description>The Elastickv node as a library, which runs replicated shards inside the application's JVM.</description>

    <properties>
        <module.name>io.elastickv.embedded</module.name>
        <!-- Most unit tests of this module use one thread, and most integration tests wait for half of their time. -->
        <test.forks>2</test.forks>
        <it.forks>3</it.forks>
        <newer.jdk.skip>false</newer.jdk.skip>
    </properties>

    <dependencies>
        <dependency>
            <groupId>io.elastickv</groupId>
            <artifactId>elastickv-api</artifactId>
        </dependency>
        <!-- This dependency is optional, because the jar contains a relocated copy of it (ADR 0025). -->
        <dependency>
            <groupId>org.jgroups</groupId>
            <artifactId>jgroups</artifactId>
            <optional>true</optional>
        </dependency>
        <!-- The jar contains a relocated copy of this dependency too (ADR 0053). -->
        <dependency>
            <groupId>com.github.ben-manes.caffeine</groupId>
            <artifactId>caffeine</artifactId>
            <optional>true</optional>
        </dependency>
        <dependency>
            <groupId>net.openhft</groupId>
            <artifactId>chronicle-map</artifactId>
        </dependency>
        <dependency>
            <groupId>org.slf4j</groupId>
            <artifactId>slf4j-api</artifactId>
        </dependency>
        <dependency>
            <groupId>org.jctools</groupId>
            <artifactId>jctools-core</artifactId>
        </dependency>
        <!-- UpgradeFromReleaseIT compiles and runs the previous release, which depends on this library. -->
        <dependency>
            <groupId>org.jgroups</groupId>
            <artifactId>jgroups-raft</artifactId>
            <scope>test</scope>
        </dependency>
        <dependency>
            <groupId>com.google.guava</groupId>
            <artifactId>guava-testlib</artifactId>
            <version>${guava-testlib.version}</version>
            <scope>test</scope>
            <!-- Hamcrest is excluded, because Awaitility depends on a newer version. -->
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
            <!-- JUnit runs the tests of this TCK, so only the assertions of TestNG are needed. -->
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
            <!-- Two JGroups resources contain class names, and shading does not rewrite the contents of resources. -->
            <plugin>
                <groupId>org.apache.maven.plugins</groupId>
                <artifactId>maven-antrun-plugin</artifactId>
                <executions>
                    <execution>
                        <phase>process-resources</phase>
                        <goals>
                            <goal>run</goal>
                        </goals>
                        <configuration>
                            <target>
                                <copy todir="${project.build.outputDirectory}/io/elastickv/embedded/internal/shaded" overwrite="true" encoding="ISO-8859-1">
                                    <zipfileset src="${org.jgroups:jgroups:jar}" includes="jg-*,JGROUPS_VERSION.properties,LICENSE"/>
                                    <filterchain>
                                        <replacestring from="org.jgroups" to="io.elastickv.embedded.internal.shaded.jgroups"/>
                                    </filterchain>
                                </copy>
                            </target>
                        </configuration>
                    </execution>
                </executions>
            </plugin>
            <plugin>
                <groupId>org.apache.maven.plugins</groupId>
                <artifactId>maven-shade-plugin</artifactId>
                <executions>
                    <execution>
                        <goals>
                            <goal>shade</goal>
                        </goals>
                        <configuration>
                            <artifactSet>
                                <includes>
                                    <include>org.jgroups:*</include>
                                    <include>com.github.ben-manes.caffeine:caffeine</include>
                                </includes>
                            </artifactSet>
                            <filters combine.self="override">
                                <filter>
                                    <artifact>org.jgroups:*</artifact>
                                    <includes>
                                        <include>org/jgroups/**</include>
                                    </includes>
                                </filter>
                                <filter>
                                    <artifact>com.github.ben-manes.caffeine:caffeine</artifact>
                                    <includes>
                                        <include>com/github/benmanes/caffeine/**</include>
                                    </includes>
                                </filter>
                            </filters>
                            <relocations>
                                <relocation>
                                    <pattern>com.github.benmanes.caffeine</pattern>
                                    <shadedPattern>io.elastickv.embedded.internal.shaded.caffeine</shadedPattern>
                                </relocation>
                                <relocation>
                                    <pattern>org.jgroups</pattern>
                                    <shadedPattern>io.elastickv.embedded.internal.shaded.jgroups</shadedPattern>
                                </relocation>
                                <relocation>
                                    <pattern>^(jg-.*\.xml|JGROUPS_VERSION\.properties)$</pattern>
                                    <shadedPattern>io/elastickv/embedded/internal/shaded/$1</shadedPattern>
                                    <rawString>true</rawString>
                                </relocation>
                                <relocation>
                                    <pattern>^jg-messages$</pattern>
                                    <shadedPattern>io.elastickv.embedded.internal.shaded.jg-messages</shadedPattern>
                                    <rawString>true</rawString>
                                </relocation>
                            </relocations>
                        </configuration>
                    </execution>
                </executions>
            </plugin>
            <plugin>
                <groupId>org.apache.maven.plugins</groupId>
                <artifactId>maven-surefire-plugin</artifactId>
                <executions>
                    <execution>
                        <id>default-test</id>
                        <configuration>
                            <excludedGroups>${test.excludedGroups},simulation</excludedGroups>
                        </configuration>
                    </execution>
                    <execution>
                        <id>simulation</id>
                        <goals>
                            <goal>test</goal>
                        </goals>
                        <configuration>
                            <groups>${simulation.groups}</groups>
                            <forkCount>${simulation.forks}</forkCount>
                            <!-- This order runs the longest tests first, so that both test processes finish at
                                 about the same time. -->
                            <runOrder>reversealphabetical</runOrder>
                            <failIfNoSpecifiedTests>false</failIfNoSpecifiedTests>
                        </configuration>
                    </execution>
                </executions>
            </plugin>
            <plugin>
                <groupId>org.apache.maven.plugins</groupId>
                <artifactId>maven-jar-plugin</artifactId>
                <configuration>
                    <!-- Always rebuilds the jar. Otherwise, the shaded jar of the previous build would be shaded
                         again. -->
                    <forceCreation>true</forceCreation>
                </configuration>
                <executions>
                    <!-- Packages LocalCluster and the related test helpers, which the tests of other modules use. -->
                    <execution>
                        <id>test-jar</id>
                        <goals>
                            <goal>test-jar</goal>
                        </goals>
                        <configuration>
                            <skipIfEmpty>false</skipIfEmpty>
                            <archive combine.self="override"/>
                        </configuration>
                    </execution>
                </executions>
            </plugin>
            <plugin>
                <groupId>org.apache.maven.plugins</groupId>
                <artifactId>maven-failsafe-plugin</artifactId>
                <executions>
                    <execution>
                        <id>default</id>
                        <configuration>
                            <excludedGroups>${test.excludedGroups},alone</excludedGroups>
                        </configuration>
                    </execution>
                    <!-- Tests whose processes keep all CPUs busy run alone. Beside other tests they would take
                         several times as long, and they would starve the other tests. -->
                    <execution>
                        <id>alone</id>
                        <goals>
                            <goal>integration-test</goal>
                            <goal>verify</goal>
                        </goals>
                        <configuration>
                            <groups>alone</groups>
                            <forkCount>1</forkCount>
                        </configuration>
                    </execution>
                </executions>
            </plugin>
        </plugins>
    </build>

    <profiles>
        <!-- The soak tests keep the CPUs busy, so fewer of them run at the same time. -->
        <profile>
            <id>soak</id>
            <properties>
                <test.forks>1</test.forks>
                <it.forks>2</it.forks>
            </properties>
        </profile>
    </profiles>
</project>
