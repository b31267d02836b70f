package dev.grapevine.runtime;

/** The driver's counters, kept per machine. All start at zero and are monotonic. */
public enum Counter {
    /** UDP packets received. */
    DATAGRAMS_IN,
    /** Their payload bytes (without IP and UDP headers). */
    DATAGRAM_BYTES_IN,
    /** UDP packets sent. */
    DATAGRAMS_OUT,
    /** Their payload bytes (without IP and UDP headers). */
    DATAGRAM_BYTES_OUT,
    /** UDP packets dropped because the socket's send buffer was full. */
    DROPPED_BUFFER_FULL,
    /** UDP packets that the operating system rejected (too large, no route, not permitted). */
    DROPPED_SEND_FAILED,
    /** Inbound and outbound UDP packets dropped by a {@link DatagramFilter}. */
    DROPPED_BY_FILTER,
    /** Inbound TCP connections accepted. */
    STREAMS_ACCEPTED,
    /** Inbound TCP connections rejected because of a limit. */
    STREAMS_TURNED_AWAY,
    /** Outbound TCP connection attempts. */
    STREAMS_OPENED,
    /** TCP connections that failed: refused, timed out, reset or overloaded. */
    STREAMS_BROKEN,
    /** Payload bytes received over TCP. */
    STREAM_BYTES_IN,
    /** Payload bytes sent over TCP. */
    STREAM_BYTES_OUT,
    /** Inputs passed to the machine, ticks included. */
    INPUTS,
    /** Events added to the listener's queue. */
    EVENTS,
    /** Events dropped because the listener's queue was full; see {@link RuntimeEvent.EventsLost}. */
    EVENTS_LOST,
    /** Commands rejected because the command queue was full. */
    COMMANDS_TURNED_AWAY,
    /** Pauses reported to the machine. */
    PAUSES,
    /** Total time lost in these pauses, nanoseconds. */
    PAUSED_NANOS,
    /** Exceptions thrown by the machine, which are bugs; see {@link RuntimeEvent.MachineFault}. */
    FAULTS,
    /** Failed disk writes, one per retry (every second); see {@link RuntimeEvent.DiskFailed}. */
    DISK_FAILURES
}
