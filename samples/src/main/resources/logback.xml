<configuration>
    <statusListener class="ch.qos.logback.core.status.NopStatusListener"/>
    <appender name="STDERR" class="ch.qos.logback.core.ConsoleAppender">
        <target>System.err</target>
        <encoder>
            <pattern>%d{HH:mm:ss.SSS} %-5level %logger{0} - %msg%n</pattern>
        </encoder>
    </appender>
    <!-- The client asks for WARN; -Delastickv.log=DEBUG shows more of either. -->
    <logger name="io.elastickv" level="${elastickv.log:-INFO}"/>
    <root level="WARN">
        <appender-ref ref="STDERR"/>
    </root>
</configuration>
