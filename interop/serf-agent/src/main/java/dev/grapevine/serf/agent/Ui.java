package dev.grapevine.serf.agent;

import java.io.PrintWriter;

/** Prints Serf's three kinds of output lines, each with its prefix and all to standard output. */
record Ui(PrintWriter out, String outputPrefix, String infoPrefix, String errorPrefix) {
    /** Returns the style of the client commands. */
    static Ui plain(PrintWriter out) {
        return new Ui(out, "", "", "");
    }

    /** Returns the style of {@code serf agent}. */
    static Ui agent(PrintWriter out) {
        return new Ui(out, "==> ", "    ", "==> ");
    }

    /** Returns the style of {@code serf keys}. */
    static Ui keys(PrintWriter out) {
        return new Ui(out, "", "==> ", "");
    }

    void output(String line) {
        print(outputPrefix, line);
    }

    void info(String line) {
        print(infoPrefix, line);
    }

    void error(String line) {
        print(errorPrefix, line);
    }

    private synchronized void print(String prefix, String line) {
        if (!line.isEmpty()) out.print(prefix);
        out.println(line);
        out.flush();
    }
}
