package dev.grapevine.cli.output;

import dev.grapevine.agent.http.Dashboard;
import java.lang.reflect.Method;
import java.lang.reflect.RecordComponent;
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
 * A human-readable result, rendered both as terminal text and as HTML. The HTML form also has charts. It is
 * self-contained: styles, scripts, data and the chart library (uPlot) are inlined.
 */
public final class Page {
    /** The resource directory of uPlot. */
    public static final String UPLOT = "/META-INF/resources/webjars/uplot/1.6.30/dist/";

    /** The style sheet shared with the dashboard. */
    public static final String THEME = "/dev/grapevine/agent/http/theme.css";

    /** Longer cells do not widen their column, so that one member cannot inflate all rows. */
    private static final int MAX_COLUMN_WIDTH = 200;

    private final String title;
    private final StringBuilder body = new StringBuilder();
    private final StringBuilder text = new StringBuilder();
    private final StringBuilder scripts = new StringBuilder();
    private final List<Map<String, Object>> charts = new ArrayList<>();

    public Page(String title) {
        this.title = title;
        body.append("<h1>").append(escapeHtml(title)).append("</h1>\n");
        plain(Output.bold(title));
    }

    /** Adds a green or red line that states the outcome. */
    public Page outcome(boolean success, String message) {
        body.append("<p class=\"outcome ").append(success ? "good" : "bad").append("\">");
        body.append(escapeHtml(message)).append("</p>\n");
        return plain(success ? Output.green(message) : Output.red(message));
    }

    public Page text(String message) {
        body.append("<p>").append(escapeHtml(message)).append("</p>\n");
        return plain(message);
    }

    /** Adds the command line that reproduces this result. */
    public Page reproduceWith(String line) {
        body.append("<p>To reproduce:</p><pre><code>").append(escapeHtml(line)).append("</code></pre>\n");
        return plain("To reproduce: " + line);
    }

    /** Adds a line to the terminal form only. */
    public Page plain(String line) {
        text.append(line).append('\n');
        return this;
    }

    /** Formats an event and its evidence for the terminal, in the same layout as the dashboard. */
    public static String event(String time, String subject, String kind, String message, List<String> evidence) {
        // A line break in a member's name or payload could forge an event.
        return Stream.concat(
                        Stream.of(Output.faint(time) + " " + subject + " " + Output.status(kind) + ": " + message),
                        evidence.stream().map(item -> "  " + Output.faint(item)))
                .map(line -> line.replace('\n', ' '))
                .collect(Collectors.joining("\n"));
    }

    /** Adds a list of named values. */
    public Page summary(Map<String, ? extends @Nullable Object> values) {
        int width = values.keySet().stream().mapToInt(String::length).max().orElse(0);
        body.append("<dl class=\"figures\">");
        values.forEach((name, value) -> {
            String displayed = Numbers.format(value);
            body.append("<div><dt>").append(escapeHtml(name)).append("</dt><dd>");
            body.append(escapeHtml(displayed)).append("</dd></div>");
            plain("  " + name + " ".repeat(width - name.length()) + "  " + displayed);
        });
        body.append("</dl>\n");
        return this;
    }

    /** Adds the scalar components of a record as named values, except the excluded ones. */
    public Page summary(Record record, String... excluded) {
        Map<String, @Nullable Object> values = new LinkedHashMap<>();
        for (RecordComponent component : scalarComponents(record, excluded))
            values.put(label(component.getName()), value(record, component));
        return summary(values);
    }

    /** Adds a table with a column for each scalar component of the records, except the excluded ones. */
    public Page records(String heading, List<? extends Record> rows, String... excluded) {
        if (rows.isEmpty()) return this;
        List<RecordComponent> displayed = scalarComponents(rows.getFirst(), excluded);
        return table(
                heading,
                displayed.stream().map(component -> label(component.getName())).toList(),
                rows.stream()
                        .map(row -> displayed.stream()
                                .map(component -> Numbers.format(value(row, component)))
                                .toList())
                        .toList());
    }

    private static List<RecordComponent> scalarComponents(Record record, String... excluded) {
        return Arrays.stream(record.getClass().getRecordComponents())
                .filter(component -> !List.of(excluded).contains(component.getName()))
                .filter(component -> component.getType().isPrimitive()
                        || Number.class.isAssignableFrom(component.getType())
                        || component.getType() == String.class
                        || component.getType() == Boolean.class)
                .toList();
    }

    private static @Nullable Object value(Record row, RecordComponent component) {
        try {
            Method accessor = component.getAccessor();
            accessor.setAccessible(true);
            return accessor.invoke(row);
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException(e);
        }
    }

    /** Turns a Java name into a label: {@code lastHop} becomes "last hop", {@code joinMillis} "join, ms". */
    public static String label(String name) {
        return name.replaceAll("([A-Z])", " $1").toLowerCase(Locale.ROOT).replaceAll(" millis$", ", ms");
    }

    /** Adds a table. Numeric columns are right-aligned, and empty columns are omitted. */
    public Page table(String heading, List<String> columns, List<List<String>> rows) {
        if (rows.isEmpty()) return this;
        List<Integer> nonEmpty = IntStream.range(0, columns.size())
                .filter(i -> rows.stream().anyMatch(row -> !row.get(i).isEmpty()))
                .boxed()
                .toList();
        return renderTable(
                heading,
                cells(columns, nonEmpty),
                rows.stream().map(row -> cells(row, nonEmpty)).toList());
    }

    private static List<String> cells(List<String> row, List<Integer> columns) {
        // A line break in a member's name or payload could forge a row.
        return columns.stream().map(i -> row.get(i).replace('\n', ' ')).toList();
    }

    private Page renderTable(String heading, List<String> columns, List<List<String>> rows) {
        int[] widths = new int[columns.size()];
        boolean[] numeric = new boolean[widths.length];
        for (int i = 0; i < widths.length; i++) {
            int column = i;
            numeric[i] = rows.stream().allMatch(row -> row.get(column).matches("[-–+\\d.,e]*"));
            widths[i] = Stream.concat(Stream.of(columns), rows.stream())
                    .mapToInt(row -> row.get(column).length())
                    .filter(length -> length <= MAX_COLUMN_WIDTH)
                    .max()
                    .orElse(0);
        }
        body.append("<section><h2>").append(escapeHtml(heading)).append("</h2><div class=\"wide\"><table>");
        plain("\n" + Output.bold(heading)).plain(Output.faint(line(columns, widths, numeric)));
        row("th", columns, numeric);
        for (List<String> row : rows) {
            row("td", row, numeric);
            plain(line(row, widths, numeric));
        }
        body.append("</table></div></section>\n");
        return plain("");
    }

    private void row(String kind, List<String> cells, boolean... numeric) {
        body.append("<tr>");
        for (int i = 0; i < numeric.length; i++) {
            String cell = cells.get(i);
            String style = Output.status(cell).equals(cell) ? "text" : "text " + cell;
            body.append("<" + kind + (numeric[i] ? ">" : " class=\"" + style + "\">"))
                    .append(escapeHtml(cell))
                    .append("</" + kind + ">");
        }
        body.append("</tr>\n");
    }

    private static String line(List<String> cells, int[] widths, boolean[] numeric) {
        StringBuilder line = new StringBuilder();
        for (int i = 0; i < cells.size(); i++) {
            String space = " ".repeat(Math.max(0, widths[i] - cells.get(i).length()));
            line.append(numeric[i] ? space + cells.get(i) : Output.status(cells.get(i)) + space)
                    .append("  ");
        }
        return line.toString().stripTrailing();
    }

    /** One series of a chart. If {@code min} and {@code max} are given, the band between them is shaded. */
    public record Line(String name, double[] values, boolean dashed, double @Nullable [] min, double @Nullable [] max) {
        /** Creates a series without a band. */
        public Line(String name, double[] values, boolean dashed) {
            this(name, values, dashed, null, null);
        }
    }

    /** Adds a line chart over {@code x}; NaN leaves a gap. */
    public Page lines(String heading, String note, String xName, double[] x, String unit, List<Line> lines) {
        return chart("lines", heading, note, xName, x, unit, lines);
    }

    /** Like {@link #lines}, with a logarithmic x axis. */
    public Page logLines(String heading, String note, String xName, double[] x, String unit, List<Line> lines) {
        lines(heading, note, xName, x, unit, lines);
        charts.getLast().put("logX", true);
        return this;
    }

    /**
     * Adds a histogram of at most {@code bins} bars, starting at {@code from} or the smallest value if that is lower.
     * Adds nothing if there are no values.
     */
    public Page histogram(String heading, String note, String xName, double[] values, int bins, double from) {
        if (values.length == 0) return this;
        double min = from;
        double max = -Double.MAX_VALUE;
        boolean integral = true;
        for (double value : values) {
            min = Math.min(min, value);
            max = Math.max(max, value);
            integral &= value == Math.rint(value);
        }
        double width = Math.max((max - min) / bins, 1e-9);
        if (integral) width = Math.max(1, Math.ceil((max - min + 1) / bins));
        int count = (int) Math.floor((max - min) / width) + 1;
        double[] x = new double[count];
        double[] heights = new double[count];
        for (int i = 0; i < count; i++) x[i] = min + width * (integral && width == 1 ? i : i + 0.5);
        for (double value : values) heights[Math.min(count - 1, (int) ((value - min) / width))]++;
        return chart("bars", heading, note, xName, x, "count", List.of(new Line("count", heights, false)));
    }

    /**
     * Adds the propagation tree of an update, with a time slider. Each ring is one hop from the source.
     *
     * @param node the nodes that received the update, in order of arrival
     * @param parent the sender for each of them; -1 for the source
     * @param at the arrival time for each of them
     */
    public Page propagationChart(
            String heading, String note, String unit, int nodes, int[] node, int[] parent, double[] at) {
        Map<String, Object> chart = addChart("spread", heading, note);
        chart.put("unit", unit);
        chart.put("nodes", nodes);
        chart.put("node", node);
        chart.put("parent", parent);
        chart.put("at", at);
        return this;
    }

    /** How an update reached a node; {@code from} is null at the origin. */
    public record Step(String node, @Nullable String from, int hops, String note) {}

    /** Adds a propagation tree of at most {@code maxLines} lines to the terminal form only. */
    public Page propagationTree(List<Step> steps, int maxLines) {
        List<String> lines = new ArrayList<>();
        for (Step root : steps) {
            if (root.from() != null) continue;
            lines.add("  " + root.node() + "  " + Output.faint(root.note()));
            branches(root, steps.stream().collect(Collectors.groupingBy(step -> "" + step.from())), "  ", lines);
        }
        lines.stream().limit(maxLines).forEach(this::plain);
        return lines.size() <= maxLines
                ? this
                : plain("  ... and " + (lines.size() - maxLines) + " more: --json has all");
    }

    private static void branches(Step parent, Map<String, List<Step>> children, String indent, List<String> lines) {
        // A restarted node has one name but two paths.
        List<Step> descendants = children.getOrDefault(parent.node(), List.of()).stream()
                .filter(step -> step.hops() > parent.hops())
                .toList();
        for (int i = 0; i < descendants.size(); i++) {
            Step step = descendants.get(i);
            boolean last = i == descendants.size() - 1;
            lines.add(indent + (last ? "└─ " : "├─ ") + step.node() + "  " + Output.faint(step.note()));
            branches(step, children, indent + (last ? "   " : "│  "), lines);
        }
    }

    /** Adds a chart that the resource {@code name.js} draws from {@code data}. */
    public Page script(String name, String heading, Map<String, Object> data) {
        addChart(name, heading, "").putAll(data);
        scripts.append(resource(name + ".js"));
        return this;
    }

    /** Returns the terminal form, with color codes and without charts. */
    String text() {
        return text.toString().replaceAll("\n{3,}", "\n\n").stripTrailing() + "\n";
    }

    public String html() {
        String data = JsonMapper.builder().build().writeValueAsString(charts).replace("<", "\\u003c");
        return "<!doctype html>\n<html lang=\"en\"><head><meta charset=\"utf-8\">"
                + "<meta name=\"viewport\" content=\"width=device-width, initial-scale=1\"><title>Grapevine: "
                + escapeHtml(title) + "</title>\n<style>" + resource(UPLOT + "uPlot.min.css") + resource(THEME)
                + resource("report.css")
                + "</style></head>\n<body>\n" + body
                + "<footer>Made by Grapevine. This page needs no network.</footer>\n<script>"
                + resource(UPLOT + "uPlot.iife.min.js").replace("</script", "<\\/script")
                + "</script>\n<script id=\"data\" type=\"application/json\">" + data + "</script>\n<script>"
                + scripts + resource("report.js") + "</script>\n</body></html>\n";
    }

    private Page chart(
            String kind, String heading, String note, String xName, double[] x, String unit, List<Line> lines) {
        Map<String, Object> chart = addChart(kind, heading, note);
        chart.put("xName", xName);
        chart.put("unit", unit);
        chart.put("x", x);
        List<Map<String, Object>> series = new ArrayList<>();
        for (Line line : lines) {
            Map<String, Object> json = new LinkedHashMap<>();
            json.put("name", line.name());
            json.put("dashed", line.dashed());
            if (line.min() != null) json.put("min", line.min());
            if (line.max() != null) json.put("max", line.max());
            List<@Nullable Double> values = new ArrayList<>(line.values().length);
            for (double value : line.values()) values.add(Double.isNaN(value) ? null : value);
            json.put("values", values);
            series.add(json);
        }
        chart.put("series", series);
        return this;
    }

    private Map<String, Object> addChart(String kind, String heading, String note) {
        Map<String, Object> chart = new LinkedHashMap<>();
        chart.put("kind", kind);
        chart.put("heading", heading);
        body.append("<section><h2>").append(escapeHtml(heading)).append("</h2>");
        if (!note.isEmpty()) body.append("<p>").append(escapeHtml(note)).append("</p>");
        body.append("<div class=\"drawing\" data-number=\"").append(charts.size());
        body.append("\"></div></section>\n");
        charts.add(chart);
        return chart;
    }

    /** Reads a text resource, by absolute name or relative to this package. */
    public static String resource(String name) {
        return Dashboard.resource(name.startsWith("/") ? name : "/dev/grapevine/cli/output/" + name);
    }

    static String escapeHtml(String text) {
        return text.replace("&", "&amp;")
                .replace("<", "&lt;")
                .replace(">", "&gt;")
                .replace("\"", "&quot;");
    }
}
