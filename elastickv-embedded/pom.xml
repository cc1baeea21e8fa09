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
        <test.forks>2</test.forks>
    </properties>

    <dependencies>
        <dependency>
            <groupId>io.elastickv</groupId>
            <artifactId>elastickv-api</artifactId>
        </dependency>
        <!-- The layers are optional, because the jar contains their classes (ADR 0080). -->
        <dependency>
            <groupId>io.elastickv</groupId>
            <artifactId>elastickv-embedded-lifecycle</artifactId>
            <version>${project.version}</version>
            <optional>true</optional>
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
        <!-- The jar contains a relocated copy of Chronicle Map and of its Java dependencies (ADR 0115). -->
        <dependency>
            <groupId>net.openhft</groupId>
            <artifactId>chronicle-map</artifactId>
            <optional>true</optional>
        </dependency>
        <!-- Chronicle Map needs these libraries. Their native code cannot be relocated. -->
        <dependency>
            <groupId>com.github.jnr</groupId>
            <artifactId>jnr-ffi</artifactId>
        </dependency>
        <dependency>
            <groupId>com.github.jnr</groupId>
            <artifactId>jnr-constants</artifactId>
        </dependency>
        <dependency>
            <groupId>org.slf4j</groupId>
            <artifactId>slf4j-api</artifactId>
        </dependency>
        <dependency>
            <groupId>org.jctools</groupId>
            <artifactId>jctools-core</artifactId>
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
            <artifactId>elastickv-embedded-net</artifactId>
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
            <artifactId>elastickv-embedded-replicas</artifactId>
            <version>${project.version}</version>
            <type>test-jar</type>
            <scope>test</scope>
        </dependency>
    </dependencies>

    <build>
        <plugins>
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
                                <!-- Copies the layers here, so that other modules see the whole library even in a
                                     build that packages no jar. -->
                                <sync todir="${project.build.outputDirectory}" granularity="0">
                                    <fileset dir="base/target/classes"/>
                                    <fileset dir="raft/target/classes"/>
                                    <fileset dir="net/target/classes"/>
                                    <fileset dir="state/target/classes"/>
                                    <fileset dir="placement/target/classes"/>
                                    <fileset dir="routing/target/classes"/>
                                    <fileset dir="services/target/classes"/>
                                    <fileset dir="replicas/target/classes"/>
                                    <fileset dir="lifecycle/target/classes"/>
                                    <preserveintarget includes="META-INF/**,io/elastickv/embedded/*">
                                        <include name="io/elastickv/embedded/internal/engine/**"/>
                                        <include name="io/elastickv/embedded/internal/node/*"/>
                                        <include name="io/elastickv/embedded/internal/shaded/**"/>
                                    </preserveintarget>
                                </sync>
                                <!-- Two JGroups resources contain class names, which shading does not rewrite. -->
                                <copy todir="${project.build.outputDirectory}/io/elastickv/embedded/internal/shaded" overwrite="true" encoding="ISO-8859-1">
                                    <zipfileset src="${org.jgroups:jgroups:jar}" includes="jg-*,JGROUPS_VERSION.properties,LICENSE"/>
                                    <filterchain>
                                        <replacestring from="org.jgroups" to="io.elastickv.embedded.internal.shaded.jgroups"/>
                                    </filterchain>
                                </copy>
                            </target>
                        </configuration>
                    </execution>
                    <!-- If a class has moved from this module to a layer, the compiler plugin deletes the copy. -->
                    <execution>
                        <id>restore-moved-classes</id>
                        <phase>compile</phase>
                        <goals>
                            <goal>run</goal>
                        </goals>
                        <configuration>
                            <target>
                                <copy todir="${project.build.outputDirectory}" includeEmptyDirs="false">
                                    <fileset dir="${project.basedir}" includes="*/target/classes/**"/>
                                    <cutdirsmapper dirs="3"/>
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
                                    <include>org.ow2.asm:asm</include>
                                    <include>net.openhft:*</include>
                                    <include>com.squareup:javapoet</include>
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
                                <filter>
                                    <artifact>org.ow2.asm:asm</artifact>
                                    <includes>
                                        <include>org/objectweb/asm/**</include>
                                    </includes>
                                </filter>
                                <filter>
                                    <artifact>net.openhft:*</artifact>
                                    <includes>
                                        <include>net/openhft/**</include>
                                        <include>map.version</include>
                                    </includes>
                                </filter>
                                <filter>
                                    <artifact>com.squareup:javapoet</artifact>
                                    <includes>
                                        <include>com/squareup/javapoet/**</include>
                                    </includes>
                                </filter>
                            </filters>
                            <relocations>
                                <!-- The original stays a dependency of jnr-ffi, in the version that the application
                                     chooses. -->
                                <relocation>
                                    <pattern>org.objectweb.asm</pattern>
                                    <shadedPattern>io.elastickv.embedded.internal.shaded.asm</shadedPattern>
                                </relocation>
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
                                <relocation>
                                    <pattern>net.openhft</pattern>
                                    <shadedPattern>io.elastickv.embedded.internal.shaded.openhft</shadedPattern>
                                </relocation>
                                <relocation>
                                    <pattern>com.squareup.javapoet</pattern>
                                    <shadedPattern>io.elastickv.embedded.internal.shaded.javapoet</shadedPattern>
                                </relocation>
                                <!-- Chronicle reads these files, and copies system.properties into the JVM's
                                     properties. -->
                                <relocation>
                                    <pattern>^(map\.version|system\.properties)$</pattern>
                                    <shadedPattern>io/elastickv/embedded/internal/shaded/openhft/$1</shadedPattern>
                                    <rawString>true</rawString>
                                </relocation>
                                <!-- The copy and an application's own Chronicle must not share these system
                                     properties. They start threads, create directories, or run the application's code. -->
                                <relocation>
                                    <pattern>^(chronicle\.\w+\.(disable|runnable)|background\.releaser|jvm\.resource\.tracing|project\.build\.directory)$</pattern>
                                    <shadedPattern>io.elastickv.embedded.internal.shaded.$1</shadedPattern>
                                    <rawString>true</rawString>
                                </relocation>
                            </relocations>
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
                    <!-- Packages the fixtures for the tests of other modules, even if no test is compiled. -->
                    <execution>
                        <id>test-jar</id>
                        <goals>
                            <goal>test-jar</goal>
                        </goals>
                        <configuration>
                            <skip>false</skip>
                            <archive combine.self="override"/>
                        </configuration>
                    </execution>
                </executions>
            </plugin>
        </plugins>
    </build>

    <profiles>
        <!-- Adds the sources of the layers to the source jar. -->
        <profile>
            <id>release</id>
            <build>
                <plugins>
                    <plugin>
                        <groupId>org.codehaus.mojo</groupId>
                        <artifactId>build-helper-maven-plugin</artifactId>
                        <executions>
                            <execution>
                                <phase>prepare-package</phase>
                                <goals>
                                    <goal>add-source</goal>
                                </goals>
                                <configuration>
                                    <sources>
                                        <source>base/src/main/java</source>
                                        <source>raft/src/main/java</source>
                                        <source>net/src/main/java</source>
                                        <source>state/src/main/java</source>
                                        <source>placement/src/main/java</source>
                                        <source>routing/src/main/java</source>
                                        <source>services/src/main/java</source>
                                        <source>replicas/src/main/java</source>
                                        <source>lifecycle/src/main/java</source>
                                    </sources>
                                </configuration>
                            </execution>
                        </executions>
                    </plugin>
                </plugins>
            </build>
        </profile>
    </profiles>
</project>
