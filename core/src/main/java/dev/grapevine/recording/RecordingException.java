package dev.grapevine.recording;

/** A recording is corrupt or was written by an incompatible version. The message gives the cause and the location. */
public final class RecordingException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    public RecordingException(String message) {
        super(message);
    }

    public RecordingException(String message, Throwable cause) {
        super(message, cause);
    }
}
