package dev.grapevine.agent.http;

/** An error response: a status code, and a message that becomes the body. */
public final class HttpException extends RuntimeException {
    private static final long serialVersionUID = 1;

    public final int status;

    public HttpException(int status, String message) {
        super(message);
        this.status = status;
    }
}
