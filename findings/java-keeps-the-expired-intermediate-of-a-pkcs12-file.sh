#!/usr/bin/env bash
# A PKCS #12 file has an intermediate CA's expired certificate and its renewal, and Java loads only the expired one.
#
# A renewal with the same key is often appended to the chain that is there. OpenSSL keeps both certificates and picks the
# valid one, and so does Java's trust manager when it is shown both. But Java's key store makes one chain of the file when it
# loads it, takes the first issuer that fits whatever its dates, and drops the other. A server with this key store is refused.
#
# Seen with Temurin 25, OpenJDK 17 and OpenSSL 3.0.19. Needs openssl 3 and a JDK 17 or newer. Takes 5 s.
# Output seen:
#   OpenSSL, what the file holds: server.pem: OK
#   Java, what the file holds (3 certificates): accepted
#   Java, what its key store has loaded (2 certificates): refused, CertificateExpiredException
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
touch index
printf '[ca]\ndefault_ca=ca\ndatabase=index\nnew_certs_dir=.\nrand_serial=yes\ndefault_md=sha256\ncopy_extensions=copy\npolicy=p\n[p]\ncommonName=supplied\n' >ca.conf
openssl ca -batch -notext -config ca.conf -cert root.pem -keyfile root.key -in issuing.csr -out expired.pem \
  -startdate 200101000000Z -enddate 210101000000Z 2>/dev/null
cat expired.pem issuing.pem >chain.pem
openssl pkcs12 -export -in server.pem -inkey server.key -certfile chain.pem -name server -passout pass:secret -out server.p12
openssl pkcs12 -in server.p12 -passin pass:secret -nokeys | sed -n '/BEGIN/,/END/p' >held.pem

cat >Check.java <<'JAVA'
import java.io.*;
import java.security.KeyStore;
import java.security.cert.*;
import java.util.*;
import javax.net.ssl.*;

public class Check {
    public static void main(String[] args) throws Exception {
        var factory = CertificateFactory.getInstance("X.509");
        var roots = KeyStore.getInstance("PKCS12");
        roots.load(null, null);
        roots.setCertificateEntry("root", factory.generateCertificate(new FileInputStream("root.pem")));
        var managers = TrustManagerFactory.getInstance("PKIX");
        managers.init(roots);
        var trust = (X509TrustManager) managers.getTrustManagers()[0];
        check(trust, "what the file holds", factory.generateCertificates(new FileInputStream("held.pem")));
        var store = KeyStore.getInstance(new File("server.p12"), "secret".toCharArray());
        check(trust, "what its key store has loaded", List.of(store.getCertificateChain("server")));
    }

    static void check(X509TrustManager trust, String what, Collection<? extends Certificate> chain) {
        System.out.print("Java, " + what + " (" + chain.size() + " certificates): ");
        try {
            trust.checkServerTrusted(chain.toArray(new X509Certificate[0]), "UNKNOWN");
            System.out.println("accepted");
        } catch (CertificateException e) {
            Throwable cause = e;
            while (cause.getCause() != null) cause = cause.getCause();
            System.out.println("refused, " + cause.getClass().getSimpleName());
        }
    }
}
JAVA
{
  echo "OpenSSL, what the file holds: $(openssl verify -trusted root.pem -untrusted held.pem server.pem)"
  java Check.java
} | tee seen

diff seen - <<'SEEN'
OpenSSL, what the file holds: server.pem: OK
Java, what the file holds (3 certificates): accepted
Java, what its key store has loaded (2 certificates): refused, CertificateExpiredException
SEEN
