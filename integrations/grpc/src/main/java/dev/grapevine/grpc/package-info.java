/** Lets gRPC channels find the healthy instances of a service, and the owner of a key among them. */
@NullMarked
package dev.grapevine.grpc;

import org.jspecify.annotations.NullMarked;
