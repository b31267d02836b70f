import com.ecwid.consul.v1.ConsulClient;
import com.ecwid.consul.v1.agent.model.NewService;
import com.ecwid.consul.v1.health.HealthServicesRequest;
import com.google.common.net.HostAndPort;
import com.orbitz.consul.Consul;
import java.util.List;
import java.util.Map;

class Client {
    public static void main(String[] args) throws Exception {
        HostAndPort agent = HostAndPort.fromString(System.getenv("CONSUL_HTTP_ADDR"));
        ConsulClient ecwid = new ConsulClient(agent.getHost(), agent.getPort());
        NewService service = new NewService();
        service.setId("ecwid-1");
        service.setName("ecwid");
        service.setPort(83);
        ecwid.agentServiceRegister(service);
        Consul orbitz = Consul.builder().withHostAndPort(agent).build();
        orbitz.agentClient().register(84, 30L, "orbitz", "orbitz-1", List.of(), Map.of());
        orbitz.agentClient().pass("orbitz-1");
        int seenByEcwid = 0;
        int seenByOrbitz = 0;
        while (seenByEcwid == 0 || seenByOrbitz == 0) {
            seenByEcwid = ecwid.getHealthServices(
                            "orbitz",
                            HealthServicesRequest.newBuilder().setPassing(true).build())
                    .getValue()
                    .size();
            seenByOrbitz = orbitz.healthClient()
                    .getHealthyServiceInstances("ecwid")
                    .getResponse()
                    .size();
        }
        ecwid.agentServiceDeregister("ecwid-1");
        orbitz.agentClient().deregister("orbitz-1");
        System.out.println("each found the other's service");
        System.exit(0);
    }
}
