package dev.grapevine.system.tls;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.system.Prerequisites;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;

/** A CA that is run with {@code openssl}. Its own files are {@code NAME.pem} and {@code NAME.key}, as are those it issues. */
record OpenSsl(Path directory, String name) {
    private static final String NEW_KEY = " -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes";

    static OpenSsl create(Path directory, String name) throws IOException {
        Prerequisites.requireProgram("openssl", "Debian package openssl");
        OpenSsl ca = new OpenSsl(directory, name);
        ca.run("req -x509 -subj /CN=%1$s -keyout %1$s.key -out %1$s.pem".formatted(name) + NEW_KEY);
        Files.writeString(directory.resolve("openssl.conf"), """
                [ca]
                default_ca = ca
                database = index
                new_certs_dir = .
                rand_serial = yes
                default_md = sha256
                copy_extensions = copy
                policy = policy
                [policy]
                commonName = supplied
                """);
        return ca;
    }

    Path certificate() {
        return directory.resolve(name + ".pem");
    }

    void issue(String member) throws IOException {
        issue(member, Instant.now().plus(Duration.ofDays(1)), "serverAuth,clientAuth");
    }

    /** Issues a certificate for {@code spiffe://test/MEMBER} that has been valid for an hour. */
    void issue(String member, Instant notAfter, String usages) throws IOException {
        DateTimeFormatter time = DateTimeFormatter.ofPattern("yyMMddHHmmss'Z'").withZone(ZoneOffset.UTC);
        Files.writeString(directory.resolve("index"), "");
        run("req -subj /CN=%1$s -keyout %1$s.key -out request -addext subjectAltName=URI:spiffe://test/%1$s"
                        .formatted(member)
                + " -addext extendedKeyUsage=" + usages + NEW_KEY);
        run("ca -batch -config openssl.conf -cert %1$s.pem -keyfile %1$s.key -in request -out %2$s.pem"
                        .formatted(name, member)
                + " -startdate " + time.format(Instant.now().minusSeconds(3_600)) + " -enddate "
                + time.format(notAfter));
    }

    /** Issues an intermediate CA that has been valid for years. */
    OpenSsl intermediate(String ca, int daysLeft) throws IOException {
        Files.writeString(directory.resolve("index"), "");
        run("req -subj /CN=%1$s -keyout %1$s.key -out request -addext basicConstraints=critical,CA:true".formatted(ca)
                + NEW_KEY);
        run("ca -batch -config openssl.conf -cert %1$s.pem -keyfile %1$s.key -in request -out %2$s.pem"
                        .formatted(name, ca)
                + " -startdate 200101000000Z -days " + daysLeft);
        return new OpenSsl(directory, ca);
    }

    private void run(String arguments) throws IOException {
        Process process = new ProcessBuilder(("openssl " + arguments).split(" "))
                .directory(directory.toFile())
                .redirectErrorStream(true)
                .start();
        String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertThat(process.onExit().join().exitValue()).as(output).isZero();
    }
}
