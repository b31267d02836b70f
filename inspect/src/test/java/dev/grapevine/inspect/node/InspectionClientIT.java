package dev.grapevine.inspect.node;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Codec;
import dev.grapevine.Grapevine;
import dev.grapevine.LwwMap;
import dev.grapevine.management.ManagementCodec;
import dev.grapevine.management.ManagementRequest;
import dev.grapevine.membership.Profile;
import dev.grapevine.stack.Inspection;
import dev.grapevine.wire.EncryptionKeys;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(120)
class InspectionClientIT {
    @Test
    void aCapturedWriteCannotBeReplayed() throws IOException {
        byte[] key = new byte[32];
        try (Grapevine node = Grapevine.builder("encrypted")
                .profile(Profile.LOCAL)
                .allowManagementWrites()
                .encryptionKey(key)
                .start()) {
            LwwMap<String> map = node.state().lwwMap("map", Codec.STRING);
            map.put("k", "first").join();
            var delete = new ManagementRequest.Delete(
                    new ManagementRequest.Selection("map", "", "", List.of("k")), ManagementRequest.Mode.FORCE);
            InspectionClient client = new InspectionClient(
                    "default",
                    EncryptionKeys.of(key),
                    false,
                    new Inspection.Request("", ManagementCodec.encodeRequest(delete)));
            ByteArrayOutputStream captured = new ByteArrayOutputStream();
            try (Socket socket = new Socket(node.address().host(), node.port())) {
                do {
                    byte[] sent = client.nextOutput();
                    captured.write(sent);
                    socket.getOutputStream().write(sent);
                } while (client.received(ByteBuffer.wrap(socket.getInputStream().readNBytes(1)), "") == null);
            }
            assertThat(map.keys()).isEmpty();
            map.put("k", "second").join();

            try (Socket socket = new Socket(node.address().host(), node.port())) {
                captured.writeTo(socket.getOutputStream());
                socket.getInputStream().readAllBytes();
            }

            assertThat(map.get("k")).contains("second");
        }
    }
}
