import dev.grapevine.Codec;
import dev.grapevine.Grapevine;
import dev.grapevine.RingOptions;
import dev.grapevine.coordination.Coordination;
import java.time.Duration;

/** A user's program, which scripts/check-release builds against the released libraries. */
public class Main {
    public static void main(String[] args) {
        Duration timeout = Duration.ofMinutes(1);
        try (Grapevine a = Grapevine.start("a");
                Grapevine b = Grapevine.start("b", "127.0.0.1:" + a.port())) {
            Coordination.open(a, "group", RingOptions.exclusive(2));
            Coordination.open(b, "group", RingOptions.exclusive(2)).lock("lock").acquire(timeout).join().close();
            b.state().lwwMap("config", Codec.STRING).put("mode", "blue").join().replicatedToAll(timeout).join();
            String mode = a.state().lwwMap("config", Codec.STRING).get("mode").orElseThrow();
            System.out.println(mode + " on Java " + Runtime.version().feature());
        }
    }
}
