<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd"
         child.project.url.inherit.append.path="false">
    <modelVersion>4.0.0</modelVersion>

    <groupId>io.elastickv</groupId>
    <artifactId>elastickv-parent</artifactId>
    <version>${revision}</version>
    <packaging>pom</packaging>

    <name>Elastickv</name>
    <description>An elastic, strongly consistent key-value store that is embedded in a Java application.</description>
    <url>${repository.url}</url>

    <licenses>
        <license>
            <name>Apache-2.0</name>
            <url>https://www.apache.org/licenses/LICENSE-2.0</url>
        </license>
    </licenses>

    <developers>
        <developer>
            <id>maintainers</id>
            <name>The Elastickv maintainers</name>
            <url>${repository.url}</url>
        </developer>
    </developers>

    <scm child.scm.url.inherit.append.path="false" child.scm.connection.inherit.append.path="false"
         child.scm.developerConnection.inherit.append.path="false">
        <url>${repository.url}</url>
        <connection>scm:git:${repository.url}.git</connection>
        <developerConnection>scm:git:${repository.url}.git</developerConnection>
    </scm>

    <modules>
        <module>elastickv-bom</module>
        <module>elastickv-api</module>
        <module>elastickv-embedded/parent</module>
        <module>elastickv-embedded</module>
        <module>elastickv-redis-adapter</module>
        <module>elastickv-jgroups-raft</module>
        <module>elastickv-rocksdb</module>
        <!-- This module comes early, because its tests mostly wait for their server, and the starter depends on it. -->
        <module>elastickv-s3</module>
        <module>elastickv-lua</module>
        <module>elastickv-status</module>
        <module>integrations</module>
        <module>tests</module>
        <module>elastickv-cli</module>
        <module>samples</module>
        <module>benchmarks</module>
    </modules>

    <properties>
        <revision>0.6.0-SNAPSHOT</revision>
        <!-- This URL is a placeholder until the project has a public repository. No artifact is signed with this
             URL. -->
        <repository.url>https://elastickv.example/elastickv</repository.url>
        <project.build.sourceEncoding>UTF-8</project.build.sourceEncoding>
        <project.build.outputTimestamp>2026-01-01T00:00:00Z</project.build.outputTimestamp>
        <maven.compiler.release>25</maven.compiler.release>
        <maven.compiler.parameters>true</maven.compiler.parameters>
        <!-- To allow warnings during a quick experiment, pass -Dmaven.compiler.failOnWarning=false. -->
        <maven.compiler.failOnWarning>true</maven.compiler.failOnWarning>

        <!-- Libraries -->
        <jgroups.version>5.5.9.Final</jgroups.version>
        <!-- The engine works around defects of exactly this version, and refuses any other (LibraryVersions). -->
        <jgroups-raft.version>1.1.4.Final</jgroups-raft.version>
        <!-- Version 2026.3 needs libraries that Maven Central does not have. -->
        <chronicle-map.version>2026.1</chronicle-map.version>
        <chronicle-core.version>2026.7</chronicle-core.version>
        <chronicle-bytes.version>2026.5</chronicle-bytes.version>
        <chronicle-wire.version>2026.7</chronicle-wire.version>
        <chronicle-posix.version>2026.3</chronicle-posix.version>
        <jnr-ffi.version>2.3.7</jnr-ffi.version>
        <jnr-constants.version>0.11.4</jnr-constants.version>
        <rocksdb.version>11.14.0</rocksdb.version>
        <slf4j.version>2.0.20</slf4j.version>
        <!-- The sample on Spring Boot 3 runs on this version, and Spring Boot 3 uses Logback 1.5. -->
        <logback.version>1.5.38</logback.version>
        <!-- Use the version that Vert.x uses. The Redis adapter must also run on the Netty 4.1 of Spring Boot 3. -->
        <netty.version>4.2.22.Final</netty.version>
        <hdrhistogram.version>2.2.2</hdrhistogram.version>
        <commons-rng.version>1.7</commons-rng.version>
        <caffeine.version>3.3.1</caffeine.version>
        <asm.version>9.11.1</asm.version>
        <jctools.version>4.0.7</jctools.version>
        <picocli.version>4.7.7</picocli.version>
        <jline.version>4.7.1</jline.version>
        <spring-boot-3.version>3.5.16</spring-boot-3.version>
        <spring-boot-4.version>4.2.1</spring-boot-4.version>
        <!-- Spring Boot 3 selects Jackson 2.21, so the modules must not be compiled against a newer API. -->
        <jackson.version>2.21.10</jackson.version>
        <kryo.version>5.7.1</kryo.version>
        <protobuf.version>4.37.1</protobuf.version>
        <aws-sdk.version>2.61.10</aws-sdk.version>
        <jcache.version>1.1.1</jcache.version>
        <junit4.version>4.13.2</junit4.version>
        <!-- The compliance tests of Bucket4j must be published for this version. -->
        <bucket4j.version>8.14.0</bucket4j.version>
        <!-- The compliance tests of ShedLock must be published for this version. -->
        <shedlock.version>6.6.1</shedlock.version>
        <vertx.version>5.2.5</vertx.version>
        <!-- These are the versions that Spring Boot 3 uses. -->
        <hibernate.version>6.6.53.Final</hibernate.version>
        <spring-framework.version>6.2.19</spring-framework.version>
        <spring-integration.version>6.5.10</spring-integration.version>
        <spring-session.version>3.5.7</spring-session.version>
        <jakarta-servlet.version>6.1.0</jakarta-servlet.version>
        <!-- This is the Micrometer version that Spring Boot 3 uses. -->
        <micrometer.version>1.15.12</micrometer.version>
        <micrometer-tracing.version>1.5.12</micrometer-tracing.version>
        <jackson-annotations.version>2.21</jackson-annotations.version>
        <jspecify.version>1.0.1</jspecify.version>

        <!-- Test libraries. Lettuce 6 is the last major version that runs on Netty 4.1. -->
        <jgroups.foreign.version>5.4.5.Final</jgroups.foreign.version>
        <!-- The upgrade tests run the released nodes on the libraries with which they were released. -->
        <jgroups.released.version>5.5.7.Final</jgroups.released.version>
        <rocksdb.released.version>11.8.1</rocksdb.released.version>
        <junit.version>6.1.3</junit.version>
        <!-- The JUnit extension must also work with the JUnit 5 of Spring Boot 3. -->
        <junit5.version>5.14.5</junit5.version>
        <awaitility.version>4.4.1</awaitility.version>
        <assertj.version>3.27.7</assertj.version>
        <archunit.version>1.5.1</archunit.version>
        <lincheck.version>3.7</lincheck.version>
        <jimfs.version>1.3.2</jimfs.version>
        <guava-testlib.version>33.8.0-jre</guava-testlib.version>
        <reactive-streams.version>1.0.4</reactive-streams.version>
        <h2.version>2.6.260</h2.version>
        <hikaricp.version>7.1.0</hikaricp.version>
        <tomcat-jdbc.version>11.0.30</tomcat-jdbc.version>
        <mariadb.version>4.0.0</mariadb.version>
        <postgresql.version>42.7.15</postgresql.version>
        <jedis.version>8.0.2</jedis.version>
        <lettuce.version>6.8.2.RELEASE</lettuce.version>

        <!-- The systems that benchmarks/peers compares with Elastickv. -->
        <rheakv.version>1.3.15.bugfix</rheakv.version>
        <hazelcast.version>5.7.0</hazelcast.version>

        <!-- Compile-time checks. -->
        <errorprone.version>2.54.0</errorprone.version>
        <nullaway.version>0.14.3</nullaway.version>
        <!-- ArrayRecordComponent is off, because keys and values are byte arrays with a documented owner, and the
             records that hold them are never compared. MixedMutabilityReturnType is off, because callers do not
             change a returned collection, so List.of() may stand for an empty result. IfChainToSwitch is off, because
             its suggestions throw an exception for a null that the chain accepts. RefactorSwitch is off, because it
             removes the comments of a case. -->
        <errorprone.flags>-Xep:InlineMeSuggester:OFF -Xep:MissingSummary:OFF -Xep:StringSplitter:OFF -Xep:EffectivelyPrivate:OFF -Xep:ArrayRecordComponent:OFF -Xep:MixedMutabilityReturnType:OFF -Xep:IfChainToSwitch:OFF -Xep:RefactorSwitch:OFF</errorprone.flags>
        <!-- The profile "checks" turns these checks on. -->
        <spotless.phase>none</spotless.phase>
        <japicmp.phase>none</japicmp.phase>
        <!-- The static checks of CI skip the shading, because they run no code. -->
        <shade.skip>false</shade.skip>
        <surefire.version>3.7.0</surefire.version>
        <palantir-java-format.version>2.103.0</palantir-java-format.version>

        <!-- These flags suppress the JVM's warnings about Chronicle Map. -->
        <chronicle.jvmFlags>--sun-misc-unsafe-memory-access=allow --enable-native-access=ALL-UNNAMED</chronicle.jvmFlags>
        <!-- Releases up to 0.5.0 need these open packages for Chronicle Map. In a JVM that opens them, the default
             storage may still use all of the memory (ADR 0115), as the released demo did. -->
        <manifest.addOpens>java.base/java.lang.reflect java.base/java.lang</manifest.addOpens>

        <test.jvmFlags>-Xmx1g ${test.pageFlags} ${test.tempFlags} -XX:+HeapDumpOnOutOfMemoryError -XX:HeapDumpPath=${project.build.directory}</test.jvmFlags>
        <!-- Most tests run much code only briefly, so the optimizing compiler would use about as much CPU time as the
             tests. The extended unit tests and the soak tests keep that compiler.
             The code cache keeps its usual size. Verifying bytecode slows the start of each test process; the tests
             that start the finished jars still verify the shaded classes. -->
        <it.jvmFlags>-XX:TieredStopAtLevel=1 -XX:ReservedCodeCacheSize=240m -XX:+UnlockDiagnosticVMOptions -XX:-BytecodeVerificationRemote</it.jvmFlags>
        <unit.jvmFlags>${it.jvmFlags}</unit.jvmFlags>
        <!-- This collector needs the least CPU time. The extended tests and the soak tests use the JVM's default. -->
        <test.collector>-XX:+UseParallelGC</test.collector>
        <test.pageFlags/>
        <!-- .ci/run moves the temporary files of some parts into memory. -->
        <test.tempFlags/>
        <!-- Failsafe would ignore -DskipTests. -->
        <skipTests>false</skipTests>
        <skipITs>${skipTests}</skipITs>
        <test.allSeeds>false</test.allSeeds>
        <test.groups/>
        <!-- docs/internals/tests.md describes the levels and tags of the tests. -->
        <test.excludedGroups>ci,netns,extended,soak</test.excludedGroups>
        <test.timeoutSeconds>1200</test.timeoutSeconds>
        <!-- The number of processes that run the unit tests. -->
        <test.forks>1</test.forks>
        <!-- Maven tests several modules at once. More processes pay off only in a module with many integration tests,
             because each process needs seconds to warm up. -->
        <it.forks>1</it.forks>
        <!-- A module whose longest class comes late in the alphabet reverses the order, so that this class does not run
             alone at the end. -->
        <it.runOrder>alphabetical</it.runOrder>
        <test.runOrder>alphabetical</test.runOrder>
    </properties>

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
                <artifactId>elastickv-embedded</artifactId>
                <version>${project.version}</version>
                <type>test-jar</type>
                <scope>test</scope>
            </dependency>
            <dependency>
                <groupId>io.elastickv</groupId>
                <artifactId>elastickv-embedded-test-support</artifactId>
                <version>${project.version}</version>
                <type>test-jar</type>
                <scope>test</scope>
            </dependency>
            <dependency>
                <groupId>io.elastickv</groupId>
                <artifactId>elastickv-jgroups-raft</artifactId>
                <version>${project.version}</version>
            </dependency>
            <dependency>
                <groupId>io.elastickv</groupId>
                <artifactId>elastickv-rocksdb</artifactId>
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
                <artifactId>elastickv-status</artifactId>
                <version>${project.version}</version>
            </dependency>
            <dependency>
                <groupId>io.elastickv</groupId>
                <artifactId>elastickv-spring-boot-starter</artifactId>
                <version>${project.version}</version>
            </dependency>
            <dependency>
                <groupId>io.netty</groupId>
                <artifactId>netty-bom</artifactId>
                <version>${netty.version}</version>
                <type>pom</type>
                <scope>import</scope>
            </dependency>
            <dependency>
                <groupId>org.junit</groupId>
                <artifactId>junit-bom</artifactId>
                <version>${junit.version}</version>
                <type>pom</type>
                <scope>import</scope>
            </dependency>

            <dependency>
                <groupId>org.jgroups</groupId>
                <artifactId>jgroups</artifactId>
                <version>${jgroups.version}</version>
            </dependency>
            <dependency>
                <groupId>org.jgroups</groupId>
                <artifactId>jgroups-raft</artifactId>
                <version>${jgroups-raft.version}</version>
            </dependency>
            <dependency>
                <groupId>net.openhft</groupId>
                <artifactId>chronicle-map</artifactId>
                <version>${chronicle-map.version}</version>
                <exclusions>
                    <!-- This library is excluded, because it reports usage over the network and writes to the
                         user's home directory. -->
                    <exclusion>
                        <groupId>net.openhft</groupId>
                        <artifactId>chronicle-analytics</artifactId>
                    </exclusion>
                    <!-- This library is excluded, because it loads JNA, whose cleaner thread never ends and keeps
                         the application's class loader alive. Only Chronicle's own threads use the library. -->
                    <exclusion>
                        <groupId>net.openhft</groupId>
                        <artifactId>affinity</artifactId>
                    </exclusion>
                </exclusions>
            </dependency>
            <!-- Chronicle Map requests older versions of these libraries. -->
            <dependency>
                <groupId>net.openhft</groupId>
                <artifactId>chronicle-core</artifactId>
                <version>${chronicle-core.version}</version>
                <exclusions>
                    <exclusion>
                        <groupId>net.openhft</groupId>
                        <artifactId>chronicle-analytics</artifactId>
                    </exclusion>
                </exclusions>
            </dependency>
            <dependency>
                <groupId>net.openhft</groupId>
                <artifactId>chronicle-bytes</artifactId>
                <version>${chronicle-bytes.version}</version>
                <exclusions>
                    <exclusion>
                        <groupId>net.openhft</groupId>
                        <artifactId>chronicle-analytics</artifactId>
                    </exclusion>
                </exclusions>
            </dependency>
            <dependency>
                <groupId>net.openhft</groupId>
                <artifactId>chronicle-wire</artifactId>
                <version>${chronicle-wire.version}</version>
                <exclusions>
                    <exclusion>
                        <groupId>net.openhft</groupId>
                        <artifactId>chronicle-analytics</artifactId>
                    </exclusion>
                    <exclusion>
                        <groupId>net.openhft</groupId>
                        <artifactId>affinity</artifactId>
                    </exclusion>
                </exclusions>
            </dependency>
            <dependency>
                <groupId>net.openhft</groupId>
                <artifactId>posix</artifactId>
                <version>${chronicle-posix.version}</version>
                <exclusions>
                    <!-- The library calls the operating system through jnr-ffi, unless a program asks for JNA. -->
                    <exclusion>
                        <groupId>net.java.dev.jna</groupId>
                        <artifactId>*</artifactId>
                    </exclusion>
                </exclusions>
            </dependency>
            <dependency>
                <groupId>com.github.jnr</groupId>
                <artifactId>jnr-ffi</artifactId>
                <version>${jnr-ffi.version}</version>
                <exclusions>
                    <exclusion>
                        <groupId>org.ow2.asm</groupId>
                        <artifactId>asm-analysis</artifactId>
                    </exclusion>
                    <exclusion>
                        <groupId>org.ow2.asm</groupId>
                        <artifactId>asm-commons</artifactId>
                    </exclusion>
                    <exclusion>
                        <groupId>org.ow2.asm</groupId>
                        <artifactId>asm-tree</artifactId>
                    </exclusion>
                    <exclusion>
                        <groupId>org.ow2.asm</groupId>
                        <artifactId>asm-util</artifactId>
                    </exclusion>
                </exclusions>
            </dependency>
            <dependency>
                <groupId>com.github.jnr</groupId>
                <artifactId>jnr-constants</artifactId>
                <version>${jnr-constants.version}</version>
            </dependency>
            <dependency>
                <groupId>org.slf4j</groupId>
                <artifactId>slf4j-api</artifactId>
                <version>${slf4j.version}</version>
            </dependency>
            <dependency>
                <groupId>ch.qos.logback</groupId>
                <artifactId>logback-classic</artifactId>
                <version>${logback.version}</version>
            </dependency>
            <!-- The excluded libraries contain only annotations. -->
            <dependency>
                <groupId>org.ow2.asm</groupId>
                <artifactId>asm</artifactId>
                <version>${asm.version}</version>
            </dependency>
            <dependency>
                <groupId>com.github.ben-manes.caffeine</groupId>
                <artifactId>caffeine</artifactId>
                <version>${caffeine.version}</version>
                <exclusions>
                    <exclusion>
                        <groupId>com.google.errorprone</groupId>
                        <artifactId>error_prone_annotations</artifactId>
                    </exclusion>
                    <exclusion>
                        <groupId>org.jspecify</groupId>
                        <artifactId>jspecify</artifactId>
                    </exclusion>
                </exclusions>
            </dependency>
            <dependency>
                <groupId>org.jctools</groupId>
                <artifactId>jctools-core</artifactId>
                <version>${jctools.version}</version>
            </dependency>
            <dependency>
                <groupId>org.hdrhistogram</groupId>
                <artifactId>HdrHistogram</artifactId>
                <version>${hdrhistogram.version}</version>
            </dependency>
            <dependency>
                <groupId>org.apache.commons</groupId>
                <artifactId>commons-rng-sampling</artifactId>
                <version>${commons-rng.version}</version>
            </dependency>
            <dependency>
                <groupId>org.apache.commons</groupId>
                <artifactId>commons-rng-simple</artifactId>
                <version>${commons-rng.version}</version>
            </dependency>
            <dependency>
                <groupId>info.picocli</groupId>
                <artifactId>picocli</artifactId>
                <version>${picocli.version}</version>
            </dependency>
            <dependency>
                <groupId>org.jline</groupId>
                <artifactId>jline</artifactId>
                <version>${jline.version}</version>
            </dependency>
            <dependency>
                <groupId>org.jspecify</groupId>
                <artifactId>jspecify</artifactId>
                <version>${jspecify.version}</version>
            </dependency>
            <dependency>
                <groupId>com.google.errorprone</groupId>
                <artifactId>error_prone_annotations</artifactId>
                <version>${errorprone.version}</version>
            </dependency>

            <dependency>
                <groupId>org.awaitility</groupId>
                <artifactId>awaitility</artifactId>
                <version>${awaitility.version}</version>
            </dependency>
            <dependency>
                <groupId>org.assertj</groupId>
                <artifactId>assertj-core</artifactId>
                <version>${assertj.version}</version>
            </dependency>
            <dependency>
                <groupId>com.tngtech.archunit</groupId>
                <artifactId>archunit</artifactId>
                <version>${archunit.version}</version>
            </dependency>
            <dependency>
                <groupId>redis.clients</groupId>
                <artifactId>jedis</artifactId>
                <version>${jedis.version}</version>
            </dependency>
            <dependency>
                <groupId>io.lettuce</groupId>
                <artifactId>lettuce-core</artifactId>
                <version>${lettuce.version}</version>
            </dependency>
        </dependencies>
    </dependencyManagement>

    <dependencies>
        <!-- These libraries contain only annotations. They are provided and optional, so that no published module
             depends on them. -->
        <dependency>
            <groupId>org.jspecify</groupId>
            <artifactId>jspecify</artifactId>
            <scope>provided</scope>
            <optional>true</optional>
        </dependency>
        <dependency>
            <groupId>com.google.errorprone</groupId>
            <artifactId>error_prone_annotations</artifactId>
            <scope>provided</scope>
            <optional>true</optional>
        </dependency>
        <!-- With "mvn test", other modules use the unshaded classes of elastickv-embedded, and therefore need
             JGroups and Chronicle Map on the class path. This scope overrides that of a transitive dependency, so a
             module that needs one of them at run time must declare the dependency itself. -->
        <dependency>
            <groupId>net.openhft</groupId>
            <artifactId>chronicle-map</artifactId>
            <scope>test</scope>
        </dependency>
        <dependency>
            <groupId>org.jgroups</groupId>
            <artifactId>jgroups</artifactId>
            <scope>test</scope>
        </dependency>
        <dependency>
            <groupId>org.junit.jupiter</groupId>
            <artifactId>junit-jupiter</artifactId>
            <scope>test</scope>
        </dependency>
        <dependency>
            <groupId>org.assertj</groupId>
            <artifactId>assertj-core</artifactId>
            <scope>test</scope>
        </dependency>
        <dependency>
            <groupId>org.awaitility</groupId>
            <artifactId>awaitility</artifactId>
            <scope>test</scope>
        </dependency>
        <dependency>
            <groupId>com.tngtech.archunit</groupId>
            <artifactId>archunit</artifactId>
            <scope>test</scope>
        </dependency>
        <dependency>
            <groupId>ch.qos.logback</groupId>
            <artifactId>logback-classic</artifactId>
            <scope>test</scope>
        </dependency>
    </dependencies>

    <build>
        <pluginManagement>
            <plugins>
                <plugin>
                    <groupId>org.apache.maven.plugins</groupId>
                    <artifactId>maven-clean-plugin</artifactId>
                    <version>3.5.0</version>
                </plugin>
                <plugin>
                    <groupId>org.apache.maven.plugins</groupId>
                    <artifactId>maven-resources-plugin</artifactId>
                    <version>3.5.0</version>
                </plugin>
                <plugin>
                    <groupId>org.apache.maven.plugins</groupId>
                    <artifactId>maven-install-plugin</artifactId>
                    <version>3.2.0</version>
                </plugin>
                <plugin>
                    <groupId>org.apache.maven.plugins</groupId>
                    <artifactId>maven-deploy-plugin</artifactId>
                    <version>3.2.0</version>
                </plugin>
                <plugin>
                    <groupId>org.apache.maven.plugins</groupId>
                    <artifactId>maven-site-plugin</artifactId>
                    <version>3.22.0</version>
                </plugin>
                <plugin>
                    <groupId>org.apache.maven.plugins</groupId>
                    <artifactId>maven-dependency-plugin</artifactId>
                    <version>3.11.0</version>
                </plugin>
                <plugin>
                    <groupId>org.apache.maven.plugins</groupId>
                    <artifactId>maven-enforcer-plugin</artifactId>
                    <version>3.8.0</version>
                </plugin>
                <plugin>
                    <groupId>org.apache.maven.plugins</groupId>
                    <artifactId>maven-compiler-plugin</artifactId>
                    <version>3.16.0</version>
                    <configuration>
                        <showWarnings>true</showWarnings>
                        <compilerArgs>
                            <!-- The disabled warnings, and the reasons:
                                 processing: no annotation processor claims JUnit's annotations.
                                 classfile: some dependencies use annotations that are not on the class path.
                                 serial: the project does not use Java serialization.
                                 try: some resources are declared only so that they are closed. -->
                            <arg>-Xlint:all,-processing,-classfile,-serial,-try</arg>
                            <!-- By default, the JVM generates code when a string concatenation first runs. On a node
                                 with little CPU time, that stalls requests during the first split or replica move. -->
                            <arg>-XDstringConcat=inline</arg>
                        </compilerArgs>
                    </configuration>
                </plugin>
                <plugin>
                    <groupId>org.apache.maven.plugins</groupId>
                    <artifactId>maven-surefire-plugin</artifactId>
                    <version>${surefire.version}</version>
                    <configuration>
                        <argLine>${chronicle.jvmFlags} ${test.jvmFlags} ${test.collector} ${unit.jvmFlags}</argLine>
                        <groups>${test.groups}</groups>
                        <excludedGroups>${test.excludedGroups}</excludedGroups>
                        <forkCount>${test.forks}</forkCount>
                        <reuseForks>true</reuseForks>
                        <runOrder>${test.runOrder}</runOrder>
                        <systemPropertyVariables>
                            <test.allSeeds>${test.allSeeds}</test.allSeeds>
                        </systemPropertyVariables>
                        <trimStackTrace>false</trimStackTrace>
                        <forkedProcessTimeoutInSeconds>${test.timeoutSeconds}</forkedProcessTimeoutInSeconds>
                        <forkedProcessExitTimeoutInSeconds>30</forkedProcessExitTimeoutInSeconds>
                    </configuration>
                </plugin>
                <plugin>
                    <groupId>org.apache.maven.plugins</groupId>
                    <artifactId>maven-failsafe-plugin</artifactId>
                    <version>${surefire.version}</version>
                    <configuration>
                        <argLine>${chronicle.jvmFlags} ${test.jvmFlags} ${test.collector} ${it.jvmFlags}</argLine>
                        <groups>${test.groups}</groups>
                        <excludedGroups>${test.excludedGroups}</excludedGroups>
                        <forkCount>${it.forks}</forkCount>
                        <reuseForks>true</reuseForks>
                        <runOrder>${it.runOrder}</runOrder>
                        <trimStackTrace>false</trimStackTrace>
                        <forkedProcessTimeoutInSeconds>${test.timeoutSeconds}</forkedProcessTimeoutInSeconds>
                        <forkedProcessExitTimeoutInSeconds>30</forkedProcessExitTimeoutInSeconds>
                    </configuration>
                </plugin>
                <plugin>
                    <groupId>org.apache.maven.plugins</groupId>
                    <artifactId>maven-jar-plugin</artifactId>
                    <version>3.5.1</version>
                    <configuration>
                        <archive>
                            <manifest>
                                <addDefaultImplementationEntries>true</addDefaultImplementationEntries>
                            </manifest>
                            <manifestEntries>
                                <Automatic-Module-Name>${module.name}</Automatic-Module-Name>
                            </manifestEntries>
                        </archive>
                    </configuration>
                </plugin>
                <plugin>
                    <groupId>org.apache.maven.plugins</groupId>
                    <artifactId>maven-shade-plugin</artifactId>
                    <version>3.6.2</version>
                    <configuration>
                        <skip>${shade.skip}</skip>
                        <createDependencyReducedPom>false</createDependencyReducedPom>
                        <filters>
                            <filter>
                                <artifact>*:*</artifact>
                                <excludes>
                                    <exclude>META-INF/*.SF</exclude>
                                    <exclude>META-INF/*.DSA</exclude>
                                    <exclude>META-INF/*.RSA</exclude>
                                    <exclude>META-INF/maven/**</exclude>
                                    <exclude>module-info.class</exclude>
                                    <exclude>META-INF/versions/*/module-info.class</exclude>
                                </excludes>
                            </filter>
                        </filters>
                    </configuration>
                </plugin>
                <plugin>
                    <groupId>com.diffplug.spotless</groupId>
                    <artifactId>spotless-maven-plugin</artifactId>
                    <version>3.12.0</version>
                    <configuration>
                        <java>
                            <includes>
                                <include>src/main/java/**/*.java</include>
                                <include>src/test/java/**/*.java</include>
                                <include>jepsen/node/*.java</include>
                            </includes>
                            <palantirJavaFormat>
                                <version>${palantir-java-format.version}</version>
                                <formatJavadoc>true</formatJavadoc>
                            </palantirJavaFormat>
                            <trimTrailingWhitespace/>
                            <endWithNewline/>
                        </java>
                    </configuration>
                </plugin>
                <plugin>
                    <groupId>org.apache.maven.plugins</groupId>
                    <artifactId>maven-source-plugin</artifactId>
                    <version>3.5.0</version>
                </plugin>
                <plugin>
                    <groupId>org.apache.maven.plugins</groupId>
                    <artifactId>maven-javadoc-plugin</artifactId>
                    <version>3.12.0</version>
                    <configuration>
                        <notimestamp>true</notimestamp>
                        <legacyMode>true</legacyMode>
                        <excludePackageNames>*.internal,*.internal.*</excludePackageNames>
                        <!-- The builders refer to internal classes, which the exclusion removes from the sources. -->
                        <additionalOptions>-sourcepath "${project.build.sourceDirectory}"</additionalOptions>
                        <additionalJOption>-J-XX:TieredStopAtLevel=1</additionalJOption>
                        <doclint>all</doclint>
                        <failOnWarnings>true</failOnWarnings>
                        <quiet>true</quiet>
                        <detectOfflineLinks>false</detectOfflineLinks>
                    </configuration>
                </plugin>
                <plugin>
                    <groupId>org.cyclonedx</groupId>
                    <artifactId>cyclonedx-maven-plugin</artifactId>
                    <version>2.9.3</version>
                </plugin>
                <plugin>
                    <groupId>org.codehaus.mojo</groupId>
                    <artifactId>flatten-maven-plugin</artifactId>
                    <version>1.10.2</version>
                    <configuration>
                        <flattenMode>resolveCiFriendliesOnly</flattenMode>
                        <updatePomFile>true</updatePomFile>
                        <outputDirectory>${project.build.directory}</outputDirectory>
                    </configuration>
                </plugin>
                <plugin>
                    <groupId>org.apache.maven.plugins</groupId>
                    <artifactId>maven-gpg-plugin</artifactId>
                    <version>3.2.8</version>
                </plugin>
                <plugin>
                    <groupId>org.apache.maven.plugins</groupId>
                    <artifactId>maven-antrun-plugin</artifactId>
                    <version>3.2.0</version>
                </plugin>
                <plugin>
                    <groupId>org.codehaus.mojo</groupId>
                    <artifactId>build-helper-maven-plugin</artifactId>
                    <version>3.9.1</version>
                </plugin>
            </plugins>
        </pluginManagement>

        <plugins>
            <!-- Replaces the version property with the actual version in the installed POMs. -->
            <plugin>
                <groupId>org.codehaus.mojo</groupId>
                <artifactId>flatten-maven-plugin</artifactId>
                <executions>
                    <execution>
                        <phase>process-resources</phase>
                        <goals>
                            <goal>flatten</goal>
                        </goals>
                    </execution>
                </executions>
            </plugin>
            <plugin>
                <groupId>org.apache.maven.plugins</groupId>
                <artifactId>maven-enforcer-plugin</artifactId>
                <executions>
                    <execution>
                        <id>enforce</id>
                        <goals>
                            <goal>enforce</goal>
                        </goals>
                        <configuration>
                            <rules>
                                <requireMavenVersion>
                                    <version>[3.10,)</version>
                                </requireMavenVersion>
                                <requireJavaVersion>
                                    <version>[25,)</version>
                                </requireJavaVersion>
                                <dependencyConvergence/>
                                <requireUpperBoundDeps/>
                                <bannedDependencies>
                                    <excludes>
                                        <exclude>net.openhft:chronicle-analytics</exclude>
                                        <exclude>net.openhft:affinity</exclude>
                                        <exclude>commons-logging:commons-logging</exclude>
                                        <exclude>log4j:log4j</exclude>
                                        <exclude>org.apache.logging.log4j:log4j-core</exclude>
                                    </excludes>
                                </bannedDependencies>
                            </rules>
                        </configuration>
                    </execution>
                </executions>
            </plugin>
            <plugin>
                <groupId>org.apache.maven.plugins</groupId>
                <artifactId>maven-failsafe-plugin</artifactId>
                <executions>
                    <execution>
                        <goals>
                            <goal>integration-test</goal>
                            <goal>verify</goal>
                        </goals>
                    </execution>
                </executions>
            </plugin>
            <plugin>
                <groupId>com.diffplug.spotless</groupId>
                <artifactId>spotless-maven-plugin</artifactId>
                <executions>
                    <execution>
                        <goals>
                            <goal>check</goal>
                        </goals>
                        <phase>${spotless.phase}</phase>
                    </execution>
                </executions>
            </plugin>
            <!-- The overview links to several modules, so only the Javadoc of all modules has it. -->
            <plugin>
                <groupId>org.apache.maven.plugins</groupId>
                <artifactId>maven-javadoc-plugin</artifactId>
                <inherited>false</inherited>
                <configuration>
                    <overview>${project.basedir}/docs/reference/javadoc-overview.html</overview>
                </configuration>
            </plugin>
        </plugins>
    </build>

    <profiles>
        <!-- The static checks: Error Prone, NullAway, the formatting and the compatibility with each release. -->
        <profile>
            <id>checks</id>
            <properties>
                <!-- The goal javadoc:aggregate repeats all earlier phases. -->
                <spotless.phase>process-classes</spotless.phase>
                <japicmp.phase>verify</japicmp.phase>
                <!-- A published module is named after its public package. This default matches no package. -->
                <module.name>none</module.name>
            </properties>
            <build>
                <plugins>
                    <plugin>
                        <groupId>org.apache.maven.plugins</groupId>
                        <artifactId>maven-compiler-plugin</artifactId>
                        <configuration>
                            <compilerArgs combine.children="append">
                                <arg>-XDcompilePolicy=simple</arg>
                                <arg>--should-stop=ifError=FLOW</arg>
                                <arg>-XDaddTypeAnnotationsToSymbol=true</arg>
                            </compilerArgs>
                            <annotationProcessorPaths>
                                <path>
                                    <groupId>com.google.errorprone</groupId>
                                    <artifactId>error_prone_core</artifactId>
                                    <version>${errorprone.version}</version>
                                </path>
                                <path>
                                    <groupId>com.uber.nullaway</groupId>
                                    <artifactId>nullaway</artifactId>
                                    <version>${nullaway.version}</version>
                                </path>
                            </annotationProcessorPaths>
                        </configuration>
                        <executions>
                            <execution>
                                <id>default-compile</id>
                                <configuration>
                                    <compilerArgs combine.children="append">
                                        <arg>-Xplugin:ErrorProne -Xep:NullAway:ERROR -XepOpt:NullAway:OnlyNullMarked=true ${errorprone.flags}</arg>
                                        <!-- The Javadoc site sees all modules, so it accepts links that would break
                                             the Javadoc jar of a single module. -->
                                        <arg>-Xdoclint:reference/protected</arg>
                                        <arg>-Xdoclint/package:${module.name}</arg>
                                    </compilerArgs>
                                </configuration>
                            </execution>
                        </executions>
                    </plugin>
                </plugins>
            </build>
        </profile>
        <!-- Lets .ci/run resolve the class path of Error Prone and NullAway. -->
        <profile>
            <id>error-prone-class-path</id>
            <dependencies>
                <!-- Error Prone needs its own version of the annotations at run time. -->
                <dependency>
                    <groupId>com.google.errorprone</groupId>
                    <artifactId>error_prone_annotations</artifactId>
                    <version>${errorprone.version}</version>
                    <scope>runtime</scope>
                </dependency>
                <dependency>
                    <groupId>com.google.errorprone</groupId>
                    <artifactId>error_prone_core</artifactId>
                    <version>${errorprone.version}</version>
                </dependency>
                <dependency>
                    <groupId>com.uber.nullaway</groupId>
                    <artifactId>nullaway</artifactId>
                    <version>${nullaway.version}</version>
                </dependency>
            </dependencies>
        </profile>
        <!-- Huge pages save page faults, which are expensive in a virtual machine. Only Linux has this flag. -->
        <profile>
            <id>linux</id>
            <activation>
                <os>
                    <name>linux</name>
                </os>
            </activation>
            <properties>
                <test.pageFlags>-XX:+UseTransparentHugePages</test.pageFlags>
            </properties>
        </profile>
        <!-- A newer javac may have additional kinds of warnings, which must not fail the build. -->
        <profile>
            <id>jdk-26-and-newer</id>
            <activation>
                <jdk>[26,)</jdk>
            </activation>
            <properties>
                <maven.compiler.failOnWarning>false</maven.compiler.failOnWarning>
            </properties>
        </profile>

        <profile>
            <id>peers</id>
            <modules>
                <module>benchmarks/peers</module>
            </modules>
        </profile>

        <!-- Also runs a short test of every kind of fault. -->
        <profile>
            <id>ci</id>
            <properties>
                <test.excludedGroups>extended,soak</test.excludedGroups>
                <test.timeoutSeconds>2400</test.timeoutSeconds>
            </properties>
        </profile>
        <!-- Also runs the tests that are too slow for CI. -->
        <profile>
            <id>extended</id>
            <properties>
                <test.excludedGroups>soak</test.excludedGroups>
                <test.collector/>
                <test.allSeeds>true</test.allSeeds>
                <unit.jvmFlags/>
                <test.timeoutSeconds>3600</test.timeoutSeconds>
            </properties>
        </profile>

        <!-- Runs only the tests tagged "soak", which take hours. -->
        <profile>
            <id>soak</id>
            <properties>
                <test.groups>soak</test.groups>
                <test.excludedGroups/>
                <it.jvmFlags/>
                <test.collector/>
                <test.timeoutSeconds>14400</test.timeoutSeconds>
            </properties>
        </profile>

        <!-- Builds the Javadoc jar of each published module, and fails on any missing or malformed comment. -->
        <profile>
            <id>javadoc</id>
            <build>
                <plugins>
                    <plugin>
                        <groupId>org.apache.maven.plugins</groupId>
                        <artifactId>maven-javadoc-plugin</artifactId>
                        <executions>
                            <execution>
                                <goals>
                                    <goal>jar</goal>
                                </goals>
                            </execution>
                        </executions>
                    </plugin>
                </plugins>
            </build>
        </profile>

        <profile>
            <id>release</id>
            <properties>
                <revision>0.6.0</revision>
                <!-- Deploys to a local folder with the layout and checksums of a Maven repository. Nothing is
                     uploaded. -->
                <altDeploymentRepository>release::file:${maven.multiModuleProjectDirectory}/target/release</altDeploymentRepository>
            </properties>
            <build>
                <defaultGoal>deploy</defaultGoal>
                <plugins>
                    <plugin>
                        <groupId>org.apache.maven.plugins</groupId>
                        <artifactId>maven-source-plugin</artifactId>
                        <executions>
                            <execution>
                                <goals>
                                    <goal>jar-no-fork</goal>
                                </goals>
                            </execution>
                        </executions>
                    </plugin>
                    <plugin>
                        <groupId>org.apache.maven.plugins</groupId>
                        <artifactId>maven-javadoc-plugin</artifactId>
                        <executions>
                            <execution>
                                <goals>
                                    <goal>jar</goal>
                                </goals>
                            </execution>
                        </executions>
                    </plugin>
                    <plugin>
                        <groupId>org.cyclonedx</groupId>
                        <artifactId>cyclonedx-maven-plugin</artifactId>
                        <executions>
                            <execution>
                                <phase>package</phase>
                                <goals>
                                    <goal>makeBom</goal>
                                </goals>
                            </execution>
                            <!-- This goal resets the class paths of other modules, so only the root may run it in a
                                 parallel build. -->
                            <execution>
                                <id>aggregate</id>
                                <inherited>false</inherited>
                                <phase>package</phase>
                                <goals>
                                    <goal>makeAggregateBom</goal>
                                </goals>
                            </execution>
                        </executions>
                    </plugin>
                </plugins>
            </build>
        </profile>
        <!-- Compares a library with each of its releases. Ant provides the loop, which japicmp's Maven plugin lacks. -->
        <profile>
            <id>compatibility</id>
            <activation>
                <file>
                    <exists>src/test/released</exists>
                </file>
            </activation>
            <build>
                <plugins>
                    <plugin>
                        <groupId>org.apache.maven.plugins</groupId>
                        <artifactId>maven-antrun-plugin</artifactId>
                        <dependencies>
                            <dependency>
                                <groupId>com.github.siom79.japicmp</groupId>
                                <artifactId>japicmp</artifactId>
                                <version>0.27.0</version>
                            </dependency>
                        </dependencies>
                        <executions>
                            <execution>
                                <id>japicmp</id>
                                <phase>${japicmp.phase}</phase>
                                <goals>
                                    <goal>run</goal>
                                </goals>
                                <configuration>
                                    <target>
                                        <delete file="${project.build.directory}/japicmp.diff"/>
                                        <apply executable="${java.home}/bin/java" failonerror="true" taskname="japicmp"
                                               output="${project.build.directory}/japicmp.diff" append="true" logError="true">
                                            <!-- .ci/run sets a class path in this variable, which would win over -cp. -->
                                            <env key="_JAVA_OPTIONS" value="-XX:TieredStopAtLevel=1"/>
                                            <arg value="-cp"/>
                                            <arg pathref="maven.plugin.classpath"/>
                                            <!-- The option only-incompatible would let source incompatibilities pass. -->
                                            <arg line="japicmp.JApiCmp --only-modified --report-only-filename"/>
                                            <arg line="--error-on-binary-incompatibility --error-on-source-incompatibility"/>
                                            <arg line="--exclude io.elastickv.*.internal;org.jgroups"/>
                                            <arg value="--old-classpath"/>
                                            <arg pathref="maven.compile.classpath"/>
                                            <arg value="--new-classpath"/>
                                            <arg pathref="maven.compile.classpath"/>
                                            <arg value="--new"/>
                                            <arg file="${project.build.directory}/${project.build.finalName}.jar"/>
                                            <arg value="--old"/>
                                            <fileset dir="src/test/released" includes="*.jar"/>
                                        </apply>
                                    </target>
                                </configuration>
                            </execution>
                        </executions>
                    </plugin>
                </plugins>
            </build>
        </profile>
        <profile>
            <id>sign</id>
            <activation>
                <property>
                    <name>env.MAVEN_GPG_KEY</name>
                </property>
            </activation>
            <build>
                <plugins>
                    <plugin>
                        <groupId>org.apache.maven.plugins</groupId>
                        <artifactId>maven-enforcer-plugin</artifactId>
                        <executions>
                            <execution>
                                <id>public-repository</id>
                                <goals>
                                    <goal>enforce</goal>
                                </goals>
                                <configuration>
                                    <rules>
                                        <requireProperty>
                                            <property>repository.url</property>
                                            <regex>(?!.*\.example/).*</regex>
                                            <regexMessage>Set repository.url in pom.xml first.</regexMessage>
                                        </requireProperty>
                                    </rules>
                                </configuration>
                            </execution>
                        </executions>
                    </plugin>
                    <plugin>
                        <groupId>org.apache.maven.plugins</groupId>
                        <artifactId>maven-gpg-plugin</artifactId>
                        <configuration>
                            <signer>bc</signer>
                        </configuration>
                        <executions>
                            <execution>
                                <phase>verify</phase>
                                <goals>
                                    <goal>sign</goal>
                                </goals>
                            </execution>
                        </executions>
                    </plugin>
                </plugins>
            </build>
        </profile>
        <profile>
            <id>spring-sample</id>
            <modules>
                <module>samples/spring-boot</module>
                <module>samples/spring-boot-3</module>
            </modules>
        </profile>
    </profiles>
</project>
