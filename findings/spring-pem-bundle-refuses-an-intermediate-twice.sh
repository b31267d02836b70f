#!/usr/bin/env bash
# Spring Boot cannot load a PEM chain that has its intermediate CA twice, unless it is told that the PEM files are of type JKS.
#
# Such a chain comes from joining a full chain and a CA file, and TLS 1.3 asks peers to expect it (RFC 8446, section 4.4.2).
# Spring copies the certificates into a key store in memory. The default type, PKCS #12, takes only a strict chain, and its
# message names neither the file nor the certificate. JKS takes the same files, but needs a password that nothing else uses.
#
# Seen with Spring Boot 4.2.0, OpenJDK 17 and OpenSSL 3.0.19. Needs mvn, openssl 3 and a JDK 17 or newer. Takes 30 s.
# Output seen:
#   OpenSSL: chain.pem: OK
#   Spring, default type: Could not load SSL context: Unable to create key store: Certificate chain is not valid
#   Spring, type JKS: loaded
set -euo pipefail
dir=$(mktemp -d)
trap 'rm -rf "$dir"' EXIT
cd "$dir"

new_key="-newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes"
sign() { openssl x509 -req -in "$1.csr" -CA "$2.pem" -CAkey "$2.key" -days "$3" -copy_extensions copy 2>/dev/null; }
{
  openssl req -x509 $new_key -subj /CN=root -keyout root.key -out root.pem
  openssl req $new_key -subj /CN=issuing -addext basicConstraints=critical,CA:true -keyout issuing.key -out issuing.csr
  openssl req $new_key -subj /CN=server -keyout server.key -out server.csr
} 2>/dev/null
sign issuing root 30 >issuing.pem
sign server issuing 10 >server.pem
cat server.pem issuing.pem issuing.pem >chain.pem

cat >pom.xml <<'XML'
<project><modelVersion>4.0.0</modelVersion>
<parent>
  <groupId>org.springframework.boot</groupId><artifactId>spring-boot-starter-parent</artifactId><version>4.2.0</version>
</parent>
<groupId>x</groupId><artifactId>x</artifactId><version>1</version>
<dependencies>
<dependency><groupId>org.springframework.boot</groupId><artifactId>spring-boot-autoconfigure</artifactId></dependency>
</dependencies></project>
XML
mvn -q -B dependency:copy-dependencies -DoutputDirectory=lib >/dev/null
cat >Load.java <<'JAVA'
import org.springframework.boot.autoconfigure.ssl.*;

public class Load {
    public static void main(String[] args) {
        var properties = new PemSslBundleProperties(); // spring.ssl.bundle.pem.NAME
        properties.getKeystore().setCertificate("file:chain.pem");
        properties.getKeystore().setPrivateKey("file:server.key");
        System.out.println("Spring, default type: " + load(properties));
        properties.getKeystore().setType("JKS");
        properties.getKey().setPassword("any");
        System.out.println("Spring, type JKS: " + load(properties));
    }

    static String load(PemSslBundleProperties properties) {
        try {
            PropertiesSslBundle.get(properties).createSslContext();
            return "loaded";
        } catch (IllegalStateException e) {
            return e.getMessage();
        }
    }
}
JAVA
{
  echo "OpenSSL: $(openssl verify -trusted root.pem -untrusted chain.pem chain.pem)"
  java -cp 'lib/*' Load.java
} | tee seen

diff seen - <<'SEEN'
OpenSSL: chain.pem: OK
Spring, default type: Could not load SSL context: Unable to create key store: Certificate chain is not valid
Spring, type JKS: loaded
SEEN
