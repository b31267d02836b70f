package dev.grapevine.cli.replay;

import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import dev.grapevine.core.Address;
import dev.grapevine.core.Command;
import dev.grapevine.core.Event;
import dev.grapevine.core.RingMembership;
import dev.grapevine.internal.OpenRing;
import dev.grapevine.internal.Recordable;
import dev.grapevine.membership.Tags;
import dev.grapevine.stack.NodeCommand;
import dev.grapevine.stack.NodeSettings;
import dev.grapevine.swim.MemberCommand;
import dev.grapevine.wire.EncryptionKeys;
import java.lang.reflect.GenericArrayType;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.RecordComponent;
import java.lang.reflect.Type;
import java.lang.reflect.WildcardType;
import java.net.URL;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Checks that every command, event and setting can be serialized. An unrecordable command would end every replay, and
 * an unrecordable event would be compared only by its class.
 */
class EverythingIsRecordableTest {
    private static final Set<Class<?>> SCALARS = Set.of(
            String.class,
            Long.class,
            Integer.class,
            Short.class,
            Byte.class,
            Character.class,
            Boolean.class,
            Double.class,
            Float.class,
            Address.class,
            Tags.class,
            EncryptionKeys.class,
            Duration.class);

    private final Set<Class<?>> visited = new HashSet<>();
    private final List<String> unrecordable = new ArrayList<>();

    @Test
    @Tag("slow")
    void everyCommandEventAndSettingIsRecordable() throws ClassNotFoundException {
        int commands = 0;
        URL core = NodeSettings.class.getProtectionDomain().getCodeSource().getLocation();
        for (JavaClass candidate : new ClassFileImporter().importUrl(core)) {
            if (candidate.isInterface()) continue;
            if (!candidate.isAssignableTo(Command.class) && !candidate.isAssignableTo(Event.class)) continue;
            if (candidate.isAssignableTo(Command.class)) commands++;
            visit(Class.forName(candidate.getName()), candidate.getSimpleName());
        }
        assertThat(commands)
                .isGreaterThanOrEqualTo(NodeCommand.class.getPermittedSubclasses().length
                        + MemberCommand.class.getPermittedSubclasses().length);
        visit(NodeSettings.class, "NodeSettings");
        assertThat(unrecordable).isEmpty();
    }

    private void visit(Type type, String path) {
        switch (type) {
            case Class<?> scalar when scalar.isPrimitive() || scalar.isEnum() || SCALARS.contains(scalar) -> {}
            case Class<?> recordable when Recordable.class.isAssignableFrom(recordable) -> {}
            case Class<?> opaque when opaque == RingMembership.class -> visit(OpenRing.class, path);
            case Class<?> array when array.isArray() -> visit(array.getComponentType(), path);
            case Class<?> recordType
            when recordType.isRecord() -> {
                if (!visited.add(recordType)) return;
                for (RecordComponent component : recordType.getRecordComponents())
                    visit(component.getGenericType(), path + "." + component.getName());
            }
            case Class<?> sealedType
            when sealedType.isSealed() -> {
                if (!visited.add(sealedType)) return;
                for (Class<?> subclass : sealedType.getPermittedSubclasses()) visit(subclass, path);
            }
            case ParameterizedType generic
            when isCollection((Class<?>) generic.getRawType()) -> {
                for (Type argument : generic.getActualTypeArguments()) visit(argument, path);
            }
            case ParameterizedType generic -> visit(generic.getRawType(), path);
            case WildcardType wildcard -> visit(wildcard.getUpperBounds()[0], path);
            case GenericArrayType array -> visit(array.getGenericComponentType(), path);
            default -> unrecordable.add(path + " is a " + type.getTypeName());
        }
    }

    private static boolean isCollection(Class<?> raw) {
        return List.class.isAssignableFrom(raw) || Set.class.isAssignableFrom(raw) || Map.class.isAssignableFrom(raw);
    }
}
