package dev.grapevine.spring;

import dev.grapevine.Codec;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InvalidClassException;
import java.io.ObjectInputFilter;
import java.io.ObjectInputStream;
import java.io.ObjectOutputStream;
import java.io.OutputStream;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.springframework.core.ConfigurableObjectInputStream;

/**
 * Java serialization that writes and reads only the classes of an allow list, by a JEP 290 filter. Session attributes are {@link
 * java.io.Serializable} by the Servlet convention, and those of Spring itself have no other complete form.
 */
final class AllowListCodec implements Codec<Object> {
    /** Values, collections, and what Spring MVC and Spring Security keep in a session. */
    private static final List<String> DEFAULTS = List.of(
            "java.lang.*",
            "java.math.*",
            "java.net.Inet*",
            "java.net.URI",
            "java.net.URL",
            "java.sql.Date",
            "java.sql.Timestamp",
            "java.time.*",
            "java.util.*",
            "java.util.concurrent.*",
            "java.util.concurrent.atomic.*",
            "java.util.concurrent.locks.*",
            "net.minidev.json.JSONArray",
            "net.minidev.json.JSONObject",
            "org.springframework.context.support.DefaultMessageSourceResolvable",
            "org.springframework.security.**",
            "org.springframework.util.LinkedCaseInsensitiveMap*",
            "org.springframework.util.LinkedMultiValueMap",
            "org.springframework.util.MultiValueMapAdapter",
            "org.springframework.validation.**",
            "org.springframework.web.servlet.FlashMap",
            "sun.util.calendar.ZoneInfo");

    private static final String PROPERTY = "grapevine.session.allowed-classes";
    private static final Pattern CLASS_OR_PACKAGE = Pattern.compile("[\\p{L}\\d_$]+(\\.[\\p{L}\\d_$]+)*(\\.\\*\\*?)?");
    private static final int MAX_DEPTH = 32; // a choice: an OpenID Connect login needs half of it

    private final ObjectInputFilter classes;
    private final @Nullable ClassLoader loader;

    AllowListCodec(List<String> allowed, @Nullable ClassLoader loader) {
        for (String pattern : allowed)
            if (!CLASS_OR_PACKAGE.matcher(pattern).matches())
                throw new InvalidPropertyException(
                        PROPERTY, "'" + pattern + "' is not like com.shop.Cart, com.shop.* or com.shop.**");
        this.loader = loader;
        classes = ObjectInputFilter.Config.createFilter(
                String.join(";", DEFAULTS) + ";" + String.join(";", allowed) + ";!*");
    }

    /** Reads the bytes again, so that a mistake fails the request that makes it, and not a later one on another instance. */
    @Override
    public byte[] encode(Object value) throws IOException {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        try (Writer out = new Writer(bytes, value)) {
            out.writeObject(value);
            if (!out.unlisted.isEmpty())
                throw new IOException("add " + String.join(", ", out.unlisted) + " to " + PROPERTY);
        }
        byte[] encoded = bytes.toByteArray();
        decode(encoded);
        return encoded;
    }

    /** Notes all classes that are not listed, so that one error can name them. */
    private final class Writer extends ObjectOutputStream {
        final Set<String> unlisted = new TreeSet<>();
        private final Object attribute;

        Writer(OutputStream out, Object attribute) throws IOException {
            super(out);
            this.attribute = attribute;
            enableReplaceObject(true);
        }

        @Override
        protected void annotateClass(Class<?> type) {
            if (!isListed(type)) unlisted.add(type.getTypeName().replace("[]", ""));
        }

        /** Spring Security stores why a login has failed, and nobody can list every cause. Those that are not listed keep their text. */
        @Override
        protected Object replaceObject(Object object) {
            if (!(object instanceof Throwable cause) || cause.equals(attribute)) return object;
            for (Class<?> type = cause.getClass(); type != Throwable.class; type = type.getSuperclass())
                if (!isListed(type)) return new RuntimeException(cause.toString());
            return cause;
        }
    }

    private boolean isListed(Class<?> type) {
        record OfClass(Class<?> serialClass, long arrayLength, long depth, long references, long streamBytes)
                implements ObjectInputFilter.FilterInfo {}
        return classes.checkInput(new OfClass(type, -1, 0, 0, 0)) != ObjectInputFilter.Status.REJECTED;
    }

    @Override
    public Object decode(byte[] bytes) throws IOException {
        try (ObjectInputStream in = new ConfigurableObjectInputStream(new ByteArrayInputStream(bytes), loader, false)) {
            ObjectInputFilter own = info -> check(info, bytes.length);
            ObjectInputFilter ofJvm = in.getObjectInputFilter();
            in.setObjectInputFilter(ofJvm == null ? own : ObjectInputFilter.merge(own, ofJvm));
            return in.readObject();
        } catch (InvalidClassException e) {
            throw e.getCause() instanceof IllegalArgumentException reason ? new IOException(reason.getMessage(), e) : e;
        } catch (ClassNotFoundException e) {
            throw new IOException("the class " + e.getMessage() + " is missing", e);
        }
    }

    private ObjectInputFilter.Status check(ObjectInputFilter.FilterInfo info, int sizeBytes) {
        if (info.depth() > MAX_DEPTH)
            throw new IllegalArgumentException("its objects are nested more than " + MAX_DEPTH + " deep");
        // A hash table has at most 8 slots for an entry, which takes at least a byte.
        if (info.arrayLength() > 8L * sizeBytes)
            throw new IllegalArgumentException("an array is longer than its bytes");
        ObjectInputFilter.Status status = classes.checkInput(info);
        if (status == ObjectInputFilter.Status.REJECTED)
            throw new IllegalArgumentException(
                    "add " + info.serialClass().getTypeName().replace("[]", "") + " to " + PROPERTY);
        return status;
    }
}
