package dev.grapevine.transport.engine;

import dev.grapevine.core.Address;
import dev.grapevine.core.Event;
import dev.grapevine.wire.MalformedPacketException.Reason;

/**
 * Packets were dropped because of a different cluster name, key, encryption setting or protocol version. Published at
 * most once a minute per reason.
 *
 * @param from sender of the last such packet
 * @param packets number dropped for this reason since the last event
 */
public record PacketsRejected(Address from, Reason reason, long packets) implements Event {}
