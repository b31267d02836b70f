package dev.grapevine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.time.Duration;
import javax.management.MBeanServer;
import javax.management.ObjectName;
import javax.management.openmbean.TabularData;
import jdk.jfr.Recording;
import jdk.jfr.consumer.RecordedEvent;
import jdk.jfr.consumer.RecordingFile;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** JMX and Java Flight Recorder. */
class ManagementIT {
    @Test
    void jmxAndFlightRecorderSeeTheNode(@TempDir Path folder) throws Exception {
        MBeanServer server = ManagementFactory.getPlatformMBeanServer();
        ObjectName name = new ObjectName("dev.grapevine:type=Node,name=\"a\"");
        Path file = folder.resolve("changes.jfr");
        try (Recording recording = new Recording();
                Grapevine a = Grapevine.start("a")) {
            recording.start();
            a.publishMBean();
            assertThatThrownBy(a::publishMBean).isInstanceOf(RejectedException.class);
            Grapevine b = Grapevine.start("b", "127.0.0.1:" + a.port());
            a.awaitMembers(2, Duration.ofSeconds(30));
            assertThat(server.getAttribute(name, "LiveMembers")).isEqualTo(2);
            assertThat(server.getAttribute(name, "Health")).isEqualTo("HEALTHY");
            assertThat((String[]) server.getAttribute(name, "HealthReasons")).isEmpty();
            assertThat(((TabularData) server.getAttribute(name, "Members")).size())
                    .isEqualTo(2);
            assertThat((String) server.invoke(name, "why", new Object[] {"b"}, new String[] {String.class.getName()}))
                    .contains("joined");
            b.close();
            a.awaitMembers(members -> members.size() == 1 || !members.get(1).isLive(), Duration.ofSeconds(30));
            recording.dump(file);
        }
        assertThat(server.isRegistered(name)).as("after the node is closed").isFalse();
        assertThat(RecordingFile.readAllEvents(file))
                .filteredOn(event -> event.getEventType().getName().equals("dev.grapevine.MemberStatusChange"))
                .extracting((RecordedEvent event) ->
                        event.getString("node") + " " + event.getString("member") + " " + event.getString("change"))
                .contains("a b left");
    }
}
