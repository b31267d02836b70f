package dev.grapevine.system.tls;

import dev.grapevine.TlsProvider;
import dev.grapevine.tls.PemTlsProvider;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;

/** The files of a Secret of cert-manager, which change all at once, by a symbolic link, as a kubelet changes them. */
record SecretVolume(Path directory) {
    /** Delivers a CA, and a new certificate that it has issued. */
    Issued deliver(Issued ca) throws IOException {
        Issued leaf = ca.leaf(90);
        deliver(List.of(ca), List.of(leaf), leaf);
        return leaf;
    }

    void deliver(List<Issued> trusted, List<Issued> chain, Issued leaf) throws IOException {
        Path version = Files.createTempDirectory(Files.createDirectories(directory), "version");
        Files.writeString(version.resolve("ca.crt"), Issued.pem(trusted));
        Files.writeString(version.resolve("tls.crt"), Issued.pem(chain));
        Files.writeString(version.resolve("tls.key"), leaf.keyPem());
        Files.move(
                Files.createSymbolicLink(directory.resolve("next"), version),
                directory.resolve("data"),
                StandardCopyOption.ATOMIC_MOVE);
    }

    Path file(String name) {
        return directory.resolve("data").resolve(name);
    }

    TlsProvider provider() {
        return new PemTlsProvider(file("ca.crt"), file("tls.crt"), file("tls.key"));
    }
}
