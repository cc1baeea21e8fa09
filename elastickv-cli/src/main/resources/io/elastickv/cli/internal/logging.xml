<configuration>
    <statusListener class="ch.qos.logback.core.status.NopStatusListener"/>
    <conversionRule conversionWord="toolMessage" class="io.elastickv.cli.internal.LogMessage"/>
    <appender name="STDERR" class="ch.qos.logback.core.ConsoleAppender">
        <target>System.err</target>
        <encoder>
            <pattern>%d{HH:mm:ss.SSS} %-5level %logger{0} - %toolMessage%n</pattern>
        </encoder>
    </appender>
    <!-- For more detail, run the tool with -Delastickv.log=DEBUG. -->
    <logger name="io.elastickv" level="${elastickv.log:-WARN}"/>
    <!-- These warnings about a JGroups stack or an open port concern members, and not a tool that joins briefly. -->
    <logger name="io.elastickv.embedded.Elastickv" level="${elastickv.log:-ERROR}"/>
    <logger name="org.jgroups.protocols.FORK" level="${elastickv.log:-ERROR}"/>
    <logger name="io.elastickv.jgroupsraft.internal.channel.RaftChannel" level="${elastickv.log:-ERROR}"/>
    <root level="WARN">
        <appender-ref ref="STDERR"/>
    </root>
</configuration>
