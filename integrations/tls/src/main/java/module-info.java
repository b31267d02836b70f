/** Certificates for mutual TLS from PEM files. */
module dev.grapevine.tls {
    requires static org.jspecify;
    requires transitive dev.grapevine;
    requires org.bouncycastle.pkix;
    requires org.bouncycastle.provider;

    exports dev.grapevine.tls;
}
