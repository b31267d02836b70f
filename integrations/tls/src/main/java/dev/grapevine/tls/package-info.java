/** Certificates for mutual TLS from PEM files. */
@NullMarked
package dev.grapevine.tls;

import org.jspecify.annotations.NullMarked;
