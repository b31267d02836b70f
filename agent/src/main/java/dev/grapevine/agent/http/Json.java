package dev.grapevine.agent.http;

import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonGenerator;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.core.ObjectReadContext;
import tools.jackson.core.ObjectWriteContext;
import tools.jackson.core.json.JsonFactory;

/**
 * Reads and writes the JSON of an agent, with Jackson's parser and generator. It does without Jackson's mapper, whose
 * classes would take a tenth of the agent's memory.
 */
public final class Json {
    private static final JsonFactory FACTORY = new JsonFactory();

    private Json() {}

    /** Writes maps, collections, records, texts, enums, numbers, booleans and null. */
    public static byte[] write(@Nullable Object value) {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        try (JsonGenerator out = FACTORY.createGenerator(ObjectWriteContext.empty(), bytes)) {
            write(value, out);
        }
        return bytes.toByteArray();
    }

    /** See {@link #write(Object)}. */
    static String text(Object value) {
        return new String(write(value), StandardCharsets.UTF_8);
    }

    private static void write(@Nullable Object value, JsonGenerator out) {
        if (value == null) out.writeNull();
        else if (value instanceof String text) out.writeString(text);
        else if (value instanceof Enum<?> constant) out.writeString(constant.name());
        else if (value instanceof Boolean flag) out.writeBoolean(flag);
        else if (value instanceof Double number) out.writeNumber(number);
        else if (value instanceof Number number) out.writeNumber(number.toString());
        else if (value instanceof Record record) write(Records.fields(record), out);
        else if (value instanceof Collection<?> all) {
            out.writeStartArray();
            for (Object each : all) write(each, out);
            out.writeEndArray();
        } else if (value instanceof Map<?, ?> fields) {
            out.writeStartObject();
            for (Map.Entry<?, ?> each : fields.entrySet())
                write(each.getValue(), out.writeName(each.getKey().toString()));
            out.writeEndObject();
        } else throw new IllegalArgumentException("JSON has no form for a " + value.getClass());
    }

    /**
     * Reads a record, an array of records, or a {@code Map} of texts. Skips unknown fields.
     *
     * @throws IllegalArgumentException with a sentence for the author of the text
     */
    public static <T> T read(byte[] bytes, Class<T> type) {
        try (JsonParser in = FACTORY.createParser(ObjectReadContext.empty(), bytes)) {
            Object value = in.nextToken() == null ? null : value(in);
            if (in.nextToken() != null) throw new IllegalArgumentException("this is more than one JSON value");
            return Records.LENIENT.from(value, type);
        } catch (JacksonException wrong) {
            throw new IllegalArgumentException(
                    "this is no JSON: " + wrong.getOriginalMessage().replaceFirst(" \\(start marker.*", ""), wrong);
        }
    }

    /** Reads an object whose values are texts; see {@link #read}. */
    public static Map<String, String> readTexts(byte[] bytes) {
        Map<String, String> texts = new LinkedHashMap<>();
        Map<?, ?> fields = read(bytes, Map.class);
        fields.forEach((name, text) -> texts.put(name.toString(), String.valueOf(text)));
        return texts;
    }

    /** Maps, lists and texts. The parser bounds their depth. */
    private static @Nullable Object value(JsonParser in) {
        if (in.hasToken(JsonToken.START_OBJECT)) {
            Map<String, @Nullable Object> fields = new LinkedHashMap<>();
            for (String name; (name = in.nextName()) != null; ) {
                in.nextToken();
                fields.put(name, value(in));
            }
            return fields;
        }
        if (in.hasToken(JsonToken.START_ARRAY)) {
            List<@Nullable Object> all = new ArrayList<>();
            while (in.nextToken() != JsonToken.END_ARRAY) all.add(value(in));
            return all;
        }
        return in.hasToken(JsonToken.VALUE_NULL) ? null : in.getString();
    }

    /** An object from its names and values, in this order. Values may be null. */
    @SuppressWarnings("NullAway") // JSON has nulls, and a map of them is awkward to declare everywhere
    public static Map<String, Object> object(@Nullable Object... namesAndValues) {
        Map<String, Object> object = new LinkedHashMap<>();
        for (int i = 0; i < namesAndValues.length; i += 2)
            object.put((String) namesAndValues[i], namesAndValues[i + 1]);
        return object;
    }

    /** Clients send null for what they leave out. */
    public static <T> List<T> orEmpty(@Nullable List<T> list) {
        if (list == null) return List.of();
        List<T> present = new ArrayList<>(list);
        present.removeIf(each -> each == null);
        return present;
    }
}
