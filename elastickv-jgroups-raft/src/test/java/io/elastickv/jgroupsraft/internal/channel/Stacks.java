package io.elastickv.jgroupsraft.internal.channel;

import java.io.ByteArrayInputStream;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.stream.Collectors;
import org.jgroups.JChannel;

/**
 * JGroups stacks made of unmodified JGroups protocols, as an application would configure them. All stacks use only the
 * loopback interface.
 */
final class Stacks {

    private Stacks() {}

    /**
     * Returns the XML of a JGroups TCP stack. The protocols in {@code top} are placed above the stack's flow control
     * protocols.
     *
     * <p>The failure detector's timeout is shorter than the time for which the tests wait. If a member's message that
     * it is leaving gets lost, the other members then still remove that member in time.
     */
    static String xml(int port, List<Integer> ports, String top) {
        String hosts = ports.stream().map(each -> "127.0.0.1[" + each + "]").collect(Collectors.joining(","));
        return """
                <config xmlns="urn:org:jgroups">
                    <TCP bind_addr="127.0.0.1" bind_port="%d" port_range="0" tcp_nodelay="true" diag.enabled="false"/>
                    <TCPPING initial_hosts="%s" port_range="0"/>
                    <MERGE3 min_interval="200" max_interval="400"/>
                    <FD_ALL3 timeout="15000" interval="1000"/>
                    <pbcast.NAKACK2 use_mcast_xmit="false" xmit_interval="100"/>
                    <UNICAST3 xmit_interval="100"/>
                    <pbcast.STABLE/>
                    <pbcast.GMS join_timeout="200" print_local_addr="false"/>
                    <UFC/>
                    %s
                </config>
                """.formatted(port, hosts, top);
    }

    static JChannel channel(int port, List<Integer> ports, String top) throws Exception {
        return new JChannel(new ByteArrayInputStream(xml(port, ports, top).getBytes(StandardCharsets.UTF_8)));
    }
}
