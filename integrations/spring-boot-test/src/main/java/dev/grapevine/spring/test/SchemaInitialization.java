package dev.grapevine.spring.test;

import org.springframework.beans.factory.config.BeanPostProcessor;

/**
 * Lets only the first instance that gets there run {@code schema.sql}, {@code data.sql} and other scripts of Spring Boot. In the later
 * ones, a placeholder takes the place of the initializer while Spring calls its init methods. Flyway and Liquibase need no help.
 */
record SchemaInitialization(SharedDatabase database) implements BeanPostProcessor {
    /** By name, since it is in a module of its own from Spring Boot 4 on. */
    private static final String INITIALIZER = "org.springframework.boot.sql.init.AbstractScriptDatabaseInitializer";

    private record Skipped(Object initializer) {}

    @Override
    public Object postProcessBeforeInitialization(Object bean, String name) {
        for (Class<?> type = bean.getClass(); type != null; type = type.getSuperclass())
            if (type.getName().equals(INITIALIZER) && !database.isFirstRunOf(name)) return new Skipped(bean);
        return bean;
    }

    @Override
    public Object postProcessAfterInitialization(Object bean, String name) {
        return bean instanceof Skipped(Object initializer) ? initializer : bean;
    }
}
