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
    <root level="WARN">
        <appender-ref ref="STDERR"/>
    </root>
</configuration>
