package dev.grapevine.spring;

import java.util.List;
import java.util.function.Consumer;
import java.util.function.Supplier;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.BeansException;
import org.springframework.context.ApplicationContext;
import org.springframework.util.ClassUtils;

/** Applies the properties under one prefix, naming any at fault. Some need the optional {@code grapevine-seeds}. */
record PropertyGroup(String prefix, ApplicationContext context) {
    // Flyway refuses a schema that has a table before its first migration, and a migration may create ours.
    private static final List<String> SCHEMA_INITIALIZERS =
            List.of("flywayInitializer", "liquibase", "dataSourceScriptDatabaseInitializer");

    <T> T fromModule(String group, Supplier<T> step) {
        if (!ClassUtils.isPresent("dev.grapevine.seeds.JdbcSeeds", context.getClassLoader()))
            throw invalid(group, new IllegalArgumentException("needs the dependency dev.grapevine:grapevine-seeds"));
        return naming(group, step);
    }

    /** Returns the bean of that name, or the primary one, once the application has migrated its schema. */
    DataSource dataSource(@Nullable String bean) {
        DataSource dataSource = naming(
                "jdbc.data-source",
                () -> bean == null ? context.getBean(DataSource.class) : context.getBean(bean, DataSource.class));
        for (String initializer : SCHEMA_INITIALIZERS)
            if (context.containsBean(initializer)) context.getBean(initializer);
        return dataSource;
    }

    <T> void set(String property, @Nullable T value, Consumer<T> setter) {
        try {
            if (value != null) setter.accept(value);
        } catch (IllegalArgumentException | BeansException e) {
            throw invalid(property, e);
        }
    }

    <T> T naming(String property, Supplier<T> step) {
        try {
            return step.get();
        } catch (InvalidPropertyException named) {
            throw named;
        } catch (IllegalArgumentException | BeansException e) {
            throw invalid(property, e);
        }
    }

    private InvalidPropertyException invalid(String property, RuntimeException cause) {
        return new InvalidPropertyException(prefix + "." + property, cause);
    }
}
