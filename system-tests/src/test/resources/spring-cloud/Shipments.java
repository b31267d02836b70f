package orders;

import dev.grapevine.spring.GrapevineListener;
import java.time.Instant;
import org.springframework.stereotype.Component;

@Component
class Shipments {
    record Shipment(String product, Instant at) {}

    @GrapevineListener("shipments")
    void onShipment(Shipment shipment) {
        System.out.println("received " + shipment);
    }
}
