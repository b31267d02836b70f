package dev.grapevine.agent.http;

/** An answer other than success, with a sentence for the person who reads it. */
public final class Refusal extends RuntimeException {
    private static final long serialVersionUID = 1;

    public final int status;

    public Refusal(int status, String sentence) {
        super(sentence);
        this.status = status;
    }
}
