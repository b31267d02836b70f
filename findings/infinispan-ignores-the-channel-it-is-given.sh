#!/usr/bin/env bash
# Infinispan is given a JGroups channel over TCP, ignores it without a warning, and forms its cluster by UDP multicast.
#
# JGroupsTransport has a public constructor that takes a channel, and the configuration that is built still has that
# transport. The cache manager copies the configuration, and the copy (TransportConfigurationBuilder.read) gets a new
# JGroupsTransport with the default stack. Whatever was set up in the channel is lost. The same stack as XML in the
# property "configurationXml" is used.
#
# Seen with Infinispan 16.0.5. Needs mvn and a JDK 17 or newer. Takes about 20 s.
set -euo pipefail
dir=$(mktemp -d)
trap 'rm -rf "$dir"' EXIT
cd "$dir"

cat >pom.xml <<'XML'
<project><modelVersion>4.0.0</modelVersion><groupId>x</groupId><artifactId>x</artifactId><version>1</version><dependencies>
<dependency><groupId>org.infinispan</groupId><artifactId>infinispan-core</artifactId><version>16.0.5</version></dependency>
</dependencies></project>
XML
mvn -q -B dependency:copy-dependencies -DoutputDirectory=lib >/dev/null
cat >Channel.java <<'JAVA'
import java.io.ByteArrayInputStream;
import org.infinispan.configuration.global.*;
import org.infinispan.factories.GlobalComponentRegistry;
import org.infinispan.manager.DefaultCacheManager;
import org.infinispan.remoting.transport.Transport;
import org.infinispan.remoting.transport.jgroups.JGroupsTransport;
import org.jgroups.JChannel;

class Channel {
    static final String STACK = """
            <config xmlns="urn:org:jgroups">
              <TCP bind_addr="127.0.0.1" bind_port="7941"/> <TCPPING initial_hosts="127.0.0.1[7941]" port_range="0"/>
              <pbcast.NAKACK2 use_mcast_xmit="false"/> <UNICAST3/> <pbcast.STABLE/>
              <pbcast.GMS join_timeout="200" print_local_addr="false"/>
            </config>""";

    static void start(String how, GlobalConfiguration configuration) throws Exception {
        try (var manager = new DefaultCacheManager(configuration)) {
            var transport = (JGroupsTransport) GlobalComponentRegistry.componentOf(manager, Transport.class);
            System.out.println(how + ": runs on " + transport.getChannel().getProtocolStack().getTransport().getName());
        }
    }

    public static void main(String[] args) throws Exception {
        var given = new JGroupsTransport(new JChannel(new ByteArrayInputStream(STACK.getBytes())));
        var withChannel = new GlobalConfigurationBuilder().transport().transport(given).build();
        System.out.println("the configuration has the given transport: " + (withChannel.transport().transport() == given));
        start("TCP as a channel", withChannel);
        start("TCP as XML", new GlobalConfigurationBuilder().transport().defaultTransport()
                .addProperty("configurationXml", STACK).build());
    }
}
JAVA
javac -proc:none -nowarn -cp 'lib/*' -d classes Channel.java 2>log || { cat log; exit 1; }
java -Djava.net.preferIPv4Stack=true -Djgroups.bind.address=127.0.0.1 -Djgroups.join_timeout=200 -cp 'classes:lib/*' Channel 2>log |
  { grep -E 'given transport|runs on' || true; } | tee seen || { cat log; exit 1; }
echo "warnings about the channel or the transport: $(grep -ciE '^WARN.*(channel|transport|stack)' log)" | tee -a seen

diff seen - <<'SEEN'
the configuration has the given transport: true
TCP as a channel: runs on UDP
TCP as XML: runs on TCP
warnings about the channel or the transport: 0
SEEN
