package dev.grapevine.spring;

import dev.grapevine.Codec;
import dev.grapevine.Grapevine;
import dev.grapevine.Topic;
import dev.grapevine.jackson.JacksonCodec;
import java.lang.reflect.Type;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.core.ReactiveAdapterRegistry;
import org.springframework.core.ResolvableType;
import org.springframework.core.env.Environment;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/** Subscribes the methods that have a {@link GrapevineListener}, once all beans exist. That creates lazy beans too. */
record ListenerSubscriber(Grapevine node, ConfigurableListableBeanFactory beans, Environment environment)
        implements SmartInitializingSingleton {
    @Override
    public void afterSingletonsInstantiated() {
        BeanMethod.forEach(beans, GrapevineListener.class, this::subscribe);
    }

    private void subscribe(BeanMethod method, GrapevineListener listener) {
        String topic = environment.resolveRequiredPlaceholders(listener.value());
        if (method.declared().getParameterCount() != 1)
            throw new IllegalArgumentException("the method must have one parameter");
        Class<?> result = method.declared().getReturnType();
        if (!CompletionStage.class.isAssignableFrom(result)
                && ReactiveAdapterRegistry.getSharedInstance().getAdapter(result) != null)
            throw new IllegalArgumentException("the method must not return a " + result.getSimpleName()
                    + ", because nothing subscribes to it. The method may block instead");
        Consumer<Object> call = beans.getBean(RunningWork.class)
                .track(argument -> ReflectionUtils.invokeMethod(method.invocable(), method.bean(), argument));
        ResolvableType parameter = ResolvableType.forMethodParameter(method.declared(), 0, method.type());
        // Neither call opens the topic, so the application can open it with any options, before or after.
        if (parameter.toClass() == Topic.Message.class) {
            ResolvableType value = parameter.getGeneric(0);
            Codec<?> codec = value.resolve() == null ? Codec.BYTES : codecOf(value);
            node.onMessage(topic, codec, call);
        } else node.onMessage(topic, codecOf(parameter), message -> call.accept(message.value()));
    }

    private Codec<?> codecOf(ResolvableType type) {
        if (type.toClass() == String.class) return Codec.STRING;
        if (type.toClass() == byte[].class) return Codec.BYTES;
        Codec<?> bean = beans.<Codec<?>>getBeanProvider(ResolvableType.forClassWithGenerics(Codec.class, type))
                .getIfAvailable();
        if (bean != null) return bean;
        Type target = type.hasGenerics() ? type.getType() : type.toClass();
        if (isPresent("tools.jackson.databind.ObjectMapper")
                || isPresent("com.fasterxml.jackson.databind.ObjectMapper")) return JacksonCodec.of(target);
        throw new IllegalArgumentException("add Jackson to the class path, or a bean of the type Codec<" + type + ">");
    }

    private boolean isPresent(String className) {
        return ClassUtils.isPresent(className, beans.getBeanClassLoader());
    }
}
