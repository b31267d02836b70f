package dev.grapevine.stack;

import dev.grapevine.stack.InspectionReport.MemberInfo;
import dev.grapevine.wire.Fields;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * The wire format of an {@link InspectionReport}. Each value starts with a type tag, and records carry their type and
 * field names. These names are constants of the protocol and must not follow renames in the code.
 */
final class InspectionCodec {
    private static final int NULL = 0;
    private static final int INTEGER = 3;
    private static final int STRING = 5;
    private static final int LIST = 7;
    private static final int MAP = 8;
    private static final int RECORD = 11;
    private static final int MAX_STRING_BYTES = 1 << 20;
    private static final MemberInfo NO_MEMBER = new MemberInfo("", "", "", Map.of(), List.of());
    private static final InspectionReport NO_REPORT = new InspectionReport("", "", null, 0, List.of(), Map.of());

    private final Fields fields;

    private InspectionCodec(Fields fields) {
        this.fields = fields;
    }

    static byte[] encode(InspectionReport report) {
        Fields out = Fields.growingWriter();
        new InspectionCodec(out).report(report);
        return out.toByteArray();
    }

    static InspectionReport decode(byte[] bytes) {
        return new InspectionCodec(Fields.reader(ByteBuffer.wrap(bytes))).report(NO_REPORT);
    }

    private InspectionReport report(InspectionReport value) {
        beginRecord("dev.grapevine.node.Report", 6);
        return new InspectionReport(
                name("node").string(value.node()),
                name("address").string(value.address()),
                name("problem").nullableString(value.nameConflict()),
                (int) name("known").integer(value.memberCount()),
                name("members").list(value.members(), NO_MEMBER, this::member),
                name("counters").map(value.metrics(), 0L, this::integer));
    }

    private MemberInfo member(MemberInfo value) {
        beginRecord("dev.grapevine.node.Report$Known", 5);
        return new MemberInfo(
                name("name").string(value.name()),
                name("status").string(value.status()),
                name("address").string(value.address()),
                name("tags").map(value.tags(), "", this::string),
                name("why").list(value.why(), "", this::string));
    }

    private void beginRecord(String type, int fieldCount) {
        tag(RECORD);
        name(type);
        fields.varint(fieldCount, fieldCount, fieldCount);
    }

    private void tag(int tag) {
        fields.u8(tag, tag, tag);
    }

    private InspectionCodec name(String name) {
        fields.check(fields.string(name, 0, MAX_STRING_BYTES).equals(name));
        return this;
    }

    private long integer(long value) {
        tag(INTEGER);
        return fields.signed(value);
    }

    private String string(String value) {
        tag(STRING);
        return fields.string(value, 0, MAX_STRING_BYTES);
    }

    private @Nullable String nullableString(@Nullable String value) {
        int tag = fields.u8(value == null ? NULL : STRING);
        fields.check(tag == NULL || tag == STRING);
        return tag == NULL ? null : fields.string(value == null ? "" : value, 0, MAX_STRING_BYTES);
    }

    private <T> List<T> list(List<T> values, T prototype, UnaryOperator<T> element) {
        tag(LIST);
        return fields.list(values, Integer.MAX_VALUE, 2, prototype, (value, ignored) -> element.apply(value));
    }

    private <T> Map<String, T> map(Map<String, T> values, T prototype, UnaryOperator<T> element) {
        tag(MAP);
        List<Map.Entry<String, T>> entries = fields.list(
                new ArrayList<>(values.entrySet()),
                Integer.MAX_VALUE,
                4,
                Map.entry("", prototype),
                (entry, ignored) -> Map.entry(string(entry.getKey()), element.apply(entry.getValue())));
        Map<String, T> result = new LinkedHashMap<>();
        for (Map.Entry<String, T> entry : entries) result.put(entry.getKey(), entry.getValue());
        return result;
    }
}
