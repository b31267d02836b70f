package dev.grapevine.serf.agent;

import java.io.PrintWriter;

/** Prints the three kinds of lines that the real program has, all on standard output, each with its prefix. */
record Ui(PrintWriter out, String outputPrefix, String infoPrefix, String errorPrefix) {
    /** As the client commands print. */
    static Ui plain(PrintWriter out) {
        return new Ui(out, "", "", "");
    }

    /** As {@code serf agent} prints. */
    static Ui agent(PrintWriter out) {
        return new Ui(out, "==> ", "    ", "==> ");
    }

    /** As {@code serf keys} prints. */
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
