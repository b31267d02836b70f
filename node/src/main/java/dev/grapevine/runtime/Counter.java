package dev.grapevine.runtime;

/** The driver's counters, kept per machine. All start at zero and are monotonic. */
public enum Counter {
    /** UDP packets received. */
    UDP_PACKETS_IN,
    /** Their payload bytes (without IP and UDP headers). */
    UDP_BYTES_IN,
    /** UDP packets sent. */
    UDP_PACKETS_OUT,
    /** Their payload bytes (without IP and UDP headers). */
    UDP_BYTES_OUT,
    /** UDP packets dropped because the socket's send buffer was full. */
    DROPPED_BUFFER_FULL,
    /** UDP packets that the operating system rejected (too large, no route, not permitted). */
    DROPPED_SEND_FAILED,
    /** Inbound and outbound UDP packets dropped by a {@link DatagramFilter}. */
    DROPPED_BY_FILTER,
    /** Inbound TCP connections accepted. */
    TCP_CONNECTIONS_ACCEPTED,
    /** Inbound TCP connections rejected because of a limit. */
    TCP_CONNECTIONS_REJECTED,
    /** Outbound TCP connection attempts. */
    TCP_CONNECTIONS_OPENED,
    /** TCP connections that failed: refused, timed out, reset or overloaded. */
    TCP_CONNECTIONS_FAILED,
    /** Payload bytes received over TCP. */
    TCP_BYTES_IN,
    /** Payload bytes sent over TCP. */
    TCP_BYTES_OUT,
    /** Inputs passed to the machine, ticks included. */
    INPUTS,
    /** Events added to the listener's queue. */
    EVENTS,
    /** Events dropped because the listener's queue was full; see {@link RuntimeEvent.EventsLost}. */
    EVENTS_LOST,
    /** Commands rejected because the command queue was full. */
    COMMANDS_REJECTED,
    /** Pauses reported to the machine. */
    PAUSES,
    /** Total time lost in these pauses, nanoseconds. */
    PAUSED_NANOS,
    /** Exceptions thrown by the machine, which are bugs; see {@link RuntimeEvent.MachineError}. */
    INTERNAL_ERRORS,
    /** Failed disk writes, one per retry (every second); see {@link RuntimeEvent.DiskFailed}. */
    DISK_FAILURES
}
