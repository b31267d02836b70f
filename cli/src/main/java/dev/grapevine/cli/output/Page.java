package dev.grapevine.cli.output;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.lang.reflect.Method;
import java.lang.reflect.RecordComponent;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.json.JsonMapper;

/**
 * A result for people: as text for a terminal, and as an HTML page. The HTML page also has charts, which a script draws
 * from the data in it. Style, script and the charting library (uPlot) are inside the page, so it needs no network and
 * can be sent by mail.
 */
public final class Page {
    /** The folder of the charting library among the resources. */
    public static final String UPLOT = "/META-INF/resources/webjars/uplot/1.6.30/dist/";

    /** The colors and controls of all pages, among the resources. */
    public static final String THEME = "/dev/grapevine/agent/http/theme.css";

    /** A longer cell does not widen its column, or one member could make the rows of all others huge. */
    private static final int WIDEST = 200;

    private final String title;
    private final StringBuilder body = new StringBuilder();
    private final StringBuilder text = new StringBuilder();
    private final StringBuilder scripts = new StringBuilder();
    private final List<Map<String, Object>> drawings = new ArrayList<>();

    public Page(String title) {
        this.title = title;
        body.append("<h1>").append(escaped(title)).append("</h1>\n");
        plain(Output.strong(title));
    }

    /** A sentence in green or red that says whether the result is good. */
    public Page verdict(boolean good, String sentence) {
        body.append("<p class=\"verdict ").append(good ? "good" : "bad").append("\">");
        body.append(escaped(sentence)).append("</p>\n");
        return plain(good ? Output.good(sentence) : Output.bad(sentence));
    }

    public Page text(String sentence) {
        body.append("<p>").append(escaped(sentence)).append("</p>\n");
        return plain(sentence);
    }

    /** The command line that repeats this result. */
    public Page again(String line) {
        body.append("<p>Again:</p><pre><code>").append(escaped(line)).append("</code></pre>\n");
        return plain("Again: " + line);
    }

    /** A line for the terminal alone. */
    public Page plain(String line) {
        text.append(line).append('\n');
        return this;
    }

    /** An event and its evidence, for the terminal alone: in the words and order of the agent's page. */
    public static String event(String time, String subject, String kind, String sentence, List<String> evidence) {
        // A line break in a member's name or event could forge an event.
        return Stream.concat(
                        Stream.of(Output.faint(time) + " " + subject + " " + Output.status(kind) + ": " + sentence),
                        evidence.stream().map(fact -> "  " + Output.faint(fact)))
                .map(line -> line.replace('\n', ' '))
                .collect(Collectors.joining("\n"));
    }

    /** Single figures, each with its name. */
    public Page figures(Map<String, ? extends @Nullable Object> figures) {
        int width = figures.keySet().stream().mapToInt(String::length).max().orElse(0);
        body.append("<dl class=\"figures\">");
        figures.forEach((name, value) -> {
            String shown = Numbers.text(value);
            body.append("<div><dt>").append(escaped(name)).append("</dt><dd>");
            body.append(escaped(shown)).append("</dd></div>");
            plain("  " + name + " ".repeat(width - name.length()) + "  " + shown);
        });
        body.append("</dl>\n");
        return this;
    }

    /** The numbers and texts of a record, each with its name, except those in {@code without}. */
    public Page figures(Record record, String... without) {
        Map<String, @Nullable Object> figures = new LinkedHashMap<>();
        for (RecordComponent each : shown(record, without)) figures.put(words(each.getName()), value(record, each));
        return figures(figures);
    }

    /** A table of records, with a column for each number or text, except those in {@code without}. */
    public Page records(String heading, List<? extends Record> rows, String... without) {
        if (rows.isEmpty()) return this;
        List<RecordComponent> shown = shown(rows.getFirst(), without);
        return table(
                heading,
                shown.stream().map(each -> words(each.getName())).toList(),
                rows.stream()
                        .map(row -> shown.stream()
                                .map(each -> Numbers.text(value(row, each)))
                                .toList())
                        .toList());
    }

    private static List<RecordComponent> shown(Record record, String... without) {
        return Arrays.stream(record.getClass().getRecordComponents())
                .filter(each -> !List.of(without).contains(each.getName()))
                .filter(each -> each.getType().isPrimitive()
                        || Number.class.isAssignableFrom(each.getType())
                        || each.getType() == String.class
                        || each.getType() == Boolean.class)
                .toList();
    }

    private static @Nullable Object value(Record row, RecordComponent component) {
        try {
            Method accessor = component.getAccessor();
            accessor.setAccessible(true);
            return accessor.invoke(row);
        } catch (ReflectiveOperationException impossible) {
            throw new IllegalStateException(impossible);
        }
    }

    /** A Java name in words: {@code lastHop} is "last hop", {@code joinMillis} is "join, ms". */
    public static String words(String name) {
        return name.replaceAll("([A-Z])", " $1").toLowerCase(Locale.ROOT).replaceAll(" millis$", ", ms");
    }

    /** A table; columns with nothing but numbers are aligned at the right, and empty ones are left out. */
    public Page table(String heading, List<String> columns, List<List<String>> rows) {
        if (rows.isEmpty()) return this;
        List<Integer> filled = IntStream.range(0, columns.size())
                .filter(i -> rows.stream().anyMatch(row -> !row.get(i).isEmpty()))
                .boxed()
                .toList();
        return filledTable(
                heading,
                cells(columns, filled),
                rows.stream().map(row -> cells(row, filled)).toList());
    }

    private static List<String> cells(List<String> row, List<Integer> columns) {
        // A line break in a member's name or event could forge a row.
        return columns.stream().map(i -> row.get(i).replace('\n', ' ')).toList();
    }

    private Page filledTable(String heading, List<String> columns, List<List<String>> rows) {
        int[] widths = new int[columns.size()];
        boolean[] numbers = new boolean[widths.length];
        for (int i = 0; i < widths.length; i++) {
            int column = i;
            numbers[i] = rows.stream().allMatch(row -> row.get(column).matches("[-–+\\d.,e]*"));
            widths[i] = Stream.concat(Stream.of(columns), rows.stream())
                    .mapToInt(row -> row.get(column).length())
                    .filter(length -> length <= WIDEST)
                    .max()
                    .orElse(0);
        }
        body.append("<section><h2>").append(escaped(heading)).append("</h2><div class=\"wide\"><table>");
        plain("\n" + Output.strong(heading)).plain(Output.faint(line(columns, widths, numbers)));
        row("th", columns, numbers);
        for (List<String> row : rows) {
            row("td", row, numbers);
            plain(line(row, widths, numbers));
        }
        body.append("</table></div></section>\n");
        return plain("");
    }

    private void row(String kind, List<String> cells, boolean... numbers) {
        body.append("<tr>");
        for (int i = 0; i < numbers.length; i++) {
            String cell = cells.get(i);
            String style = Output.status(cell).equals(cell) ? "text" : "text " + cell;
            body.append("<" + kind + (numbers[i] ? ">" : " class=\"" + style + "\">"))
                    .append(escaped(cell))
                    .append("</" + kind + ">");
        }
        body.append("</tr>\n");
    }

    private static String line(List<String> cells, int[] widths, boolean[] numbers) {
        StringBuilder line = new StringBuilder();
        for (int i = 0; i < cells.size(); i++) {
            String space = " ".repeat(Math.max(0, widths[i] - cells.get(i).length()));
            line.append(numbers[i] ? space + cells.get(i) : Output.status(cells.get(i)) + space)
                    .append("  ");
        }
        return line.toString().stripTrailing();
    }

    /** One line of a chart; with {@code least} and {@code most}, the range around it is shaded. */
    public record Line(
            String name, double[] values, boolean dashed, double @Nullable [] least, double @Nullable [] most) {
        /** A line without a shaded range. */
        public Line(String name, double[] values, boolean dashed) {
            this(name, values, dashed, null, null);
        }
    }

    /** Lines over {@code x}; NaN leaves a gap. */
    public Page lines(String heading, String note, String xName, double[] x, String unit, List<Line> lines) {
        return chart("lines", heading, note, xName, x, unit, lines);
    }

    public Page bars(String heading, String note, String xName, double[] x, String unit, double[] heights) {
        return chart("bars", heading, note, xName, x, unit, List.of(new Line(unit, heights, false)));
    }

    /**
     * A histogram in at most {@code bins} bars, which start at {@code from} or at the least value if that is smaller;
     * nothing without values.
     */
    public Page histogram(String heading, String note, String xName, double[] values, int bins, double from) {
        if (values.length == 0) return this;
        double least = from;
        double most = -Double.MAX_VALUE;
        boolean whole = true;
        for (double value : values) {
            least = Math.min(least, value);
            most = Math.max(most, value);
            whole &= value == Math.rint(value);
        }
        double width = Math.max((most - least) / bins, 1e-9);
        if (whole) width = Math.max(1, Math.ceil((most - least + 1) / bins));
        int count = (int) Math.floor((most - least) / width) + 1;
        double[] x = new double[count];
        double[] heights = new double[count];
        for (int i = 0; i < count; i++) x[i] = least + width * (whole && width == 1 ? i : i + 0.5);
        for (double value : values) heights[Math.min(count - 1, (int) ((value - least) / width))]++;
        return bars(heading, note, xName, x, "count", heights);
    }

    /**
     * The tree by which an update spread, with a slider for the time. Its rings are the hops from the source.
     *
     * @param node   the nodes that received it, in that order
     * @param parent the node that sent it to each; -1 for the source
     * @param at     when each received it
     */
    public Page spread(String heading, String note, String unit, int nodes, int[] node, int[] parent, double[] at) {
        Map<String, Object> drawing = drawing("spread", heading, note);
        drawing.put("unit", unit);
        drawing.put("nodes", nodes);
        drawing.put("node", node);
        drawing.put("parent", parent);
        drawing.put("at", at);
        return this;
    }

    /** How an update reached a node: from which other one, null where it began, and after how many hops. */
    public record Step(String node, @Nullable String from, int hops, String remark) {}

    /** Who told whom, for the terminal alone: a tree of at most {@code most} lines. */
    public Page paths(List<Step> steps, int most) {
        List<String> lines = new ArrayList<>();
        for (Step root : steps) {
            if (root.from() != null) continue;
            lines.add("  " + root.node() + "  " + Output.faint(root.remark()));
            branches(root, steps.stream().collect(Collectors.groupingBy(each -> "" + each.from())), "  ", lines);
        }
        lines.stream().limit(most).forEach(this::plain);
        return lines.size() <= most ? this : plain("  ... and " + (lines.size() - most) + " more: --json has all");
    }

    private static void branches(Step parent, Map<String, List<Step>> children, String indent, List<String> lines) {
        // A node that was restarted has one name and two paths.
        List<Step> below = children.getOrDefault(parent.node(), List.of()).stream()
                .filter(each -> each.hops() > parent.hops())
                .toList();
        for (int i = 0; i < below.size(); i++) {
            Step each = below.get(i);
            boolean last = i == below.size() - 1;
            lines.add(indent + (last ? "└─ " : "├─ ") + each.node() + "  " + Output.faint(each.remark()));
            branches(each, children, indent + (last ? "   " : "│  "), lines);
        }
    }

    /** A drawing by its own script, {@code name.js}, which receives {@code data}. */
    public Page script(String name, String heading, Map<String, Object> data) {
        drawing(name, heading, "").putAll(data);
        scripts.append(resource(name + ".js"));
        return this;
    }

    /** Everything but the drawings, for a terminal, with color codes. */
    String text() {
        return text.toString().replaceAll("\n{3,}", "\n\n").stripTrailing() + "\n";
    }

    public String html() {
        String data = JsonMapper.builder().build().writeValueAsString(drawings).replace("<", "\\u003c");
        return "<!doctype html>\n<html lang=\"en\"><head><meta charset=\"utf-8\">"
                + "<meta name=\"viewport\" content=\"width=device-width, initial-scale=1\"><title>Grapevine: "
                + escaped(title) + "</title>\n<style>" + resource(UPLOT + "uPlot.min.css") + resource(THEME)
                + resource("report.css")
                + "</style></head>\n<body>\n" + body
                + "<footer>Made by Grapevine. This page needs no network.</footer>\n<script>"
                + resource(UPLOT + "uPlot.iife.min.js").replace("</script", "<\\/script")
                + "</script>\n<script id=\"data\" type=\"application/json\">" + data + "</script>\n<script>"
                + scripts + resource("report.js") + "</script>\n</body></html>\n";
    }

    private Page chart(
            String kind, String heading, String note, String xName, double[] x, String unit, List<Line> lines) {
        Map<String, Object> drawing = drawing(kind, heading, note);
        drawing.put("xName", xName);
        drawing.put("unit", unit);
        drawing.put("x", x);
        List<Map<String, Object>> series = new ArrayList<>();
        for (Line line : lines) {
            Map<String, Object> one = new LinkedHashMap<>();
            one.put("name", line.name());
            one.put("dashed", line.dashed());
            if (line.least() != null) one.put("least", line.least());
            if (line.most() != null) one.put("most", line.most());
            List<@Nullable Double> values = new ArrayList<>(line.values().length);
            for (double value : line.values()) values.add(Double.isNaN(value) ? null : value);
            one.put("values", values);
            series.add(one);
        }
        drawing.put("series", series);
        return this;
    }

    private Map<String, Object> drawing(String kind, String heading, String note) {
        Map<String, Object> drawing = new LinkedHashMap<>();
        drawing.put("kind", kind);
        drawing.put("heading", heading);
        body.append("<section><h2>").append(escaped(heading)).append("</h2>");
        if (!note.isEmpty()) body.append("<p>").append(escaped(note)).append("</p>");
        body.append("<div class=\"drawing\" data-number=\"").append(drawings.size());
        body.append("\"></div></section>\n");
        drawings.add(drawing);
        return drawing;
    }

    /** A text among the resources, by its full name or from this package. */
    public static String resource(String name) {
        try (InputStream in = Page.class.getResourceAsStream(name)) {
            if (in == null) throw new IllegalStateException("the program lacks " + name);
            return new String(in.readAllBytes(), StandardCharsets.UTF_8);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    static String escaped(String text) {
        return text.replace("&", "&amp;")
                .replace("<", "&lt;")
                .replace(">", "&gt;")
                .replace("\"", "&quot;");
    }
}
