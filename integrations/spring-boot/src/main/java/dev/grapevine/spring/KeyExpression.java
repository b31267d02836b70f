package dev.grapevine.spring;

import java.lang.reflect.Method;
import java.lang.reflect.RecordComponent;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.framework.AopProxyUtils;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.context.expression.BeanFactoryResolver;
import org.springframework.context.expression.MethodBasedEvaluationContext;
import org.springframework.core.DefaultParameterNameDiscoverer;
import org.springframework.core.ParameterNameDiscoverer;
import org.springframework.expression.ExpressionException;
import org.springframework.expression.spel.SpelNode;
import org.springframework.expression.spel.ast.BeanReference;
import org.springframework.expression.spel.ast.CompoundExpression;
import org.springframework.expression.spel.ast.InlineMap;
import org.springframework.expression.spel.ast.PropertyOrFieldReference;
import org.springframework.expression.spel.ast.VariableReference;
import org.springframework.expression.spel.standard.SpelExpression;
import org.springframework.expression.spel.standard.SpelExpressionParser;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/** The {@code key} of an annotation: a SpEL expression over the arguments of a call. */
final class KeyExpression {
    private static final ParameterNameDiscoverer PARAMETERS = new DefaultParameterNameDiscoverer();
    private static final List<String> ROOT_PROPERTIES =
            List.of("method", "methodName", "target", "targetClass", "args");

    /** What an expression gets as {@code #root}; the same as in {@code @Cacheable}. */
    @SuppressWarnings("ArrayRecordComponent") // never compared
    record Root(
            Method method,
            String methodName,
            Object target,
            Class<?> targetClass,
            @Nullable Object[] args) {}

    private final Method method;
    private final BeanFactory beans;
    private final @Nullable SpelExpression expression;

    /** @throws IllegalArgumentException if the text is neither empty nor an expression whose names exist */
    KeyExpression(String text, Method method, BeanFactory beans) {
        this.method = method;
        this.beans = beans;
        try {
            expression = text.isEmpty() ? null : new SpelExpressionParser().parseRaw(text);
        } catch (ExpressionException e) {
            throw new IllegalArgumentException("key is no SpEL expression: " + e.getMessage(), e);
        }
        if (expression != null) checkNames(expression.getAST(), true);
    }

    /** SpEL takes an unknown variable for null, so a misspelled one in {@code 'a' + #id} would give all calls one key. */
    private void checkNames(SpelNode node, boolean appliesToRoot) {
        String text = node.toStringAST();
        if (node instanceof VariableReference && !variables().contains(text.substring(1)))
            throw new IllegalArgumentException("key uses " + text + ", which is no parameter of the method"
                    + (PARAMETERS.getParameterNames(method) == null ? ". Compile with -parameters, or write #p0" : ""));
        if (node instanceof BeanReference
                && !beans.containsBean(text.substring(1).replace("'", "")))
            throw new IllegalArgumentException("key uses " + text + ", which is no bean");
        if (appliesToRoot && node instanceof PropertyOrFieldReference && !ROOT_PROPERTIES.contains(text))
            throw new IllegalArgumentException(
                    "key uses " + text + ": write #" + text + " for a parameter, or '" + text + "' for a text");
        for (int i = 0; i < node.getChildCount(); i++) {
            boolean isLaterStep = node instanceof CompoundExpression && i > 0;
            checkNames(node.getChild(i), appliesToRoot && !isLaterStep && !(node instanceof InlineMap));
        }
    }

    private List<String> variables() {
        List<String> names = new ArrayList<>(List.of("root", "this"));
        for (int i = 0; i < method.getParameterCount(); i++) names.addAll(List.of("p" + i, "a" + i));
        @Nullable String[] declared = PARAMETERS.getParameterNames(method);
        if (declared != null) for (String name : declared) if (name != null) names.add(name);
        return names;
    }

    /** Returns nothing if the annotation has no key. */
    Optional<String> evaluate(MethodInvocation call) {
        if (expression == null) return Optional.empty();
        Object target = Objects.requireNonNull(call.getThis());
        Root root = new Root(
                method, method.getName(), target, AopProxyUtils.ultimateTargetClass(target), call.getArguments());
        MethodBasedEvaluationContext context =
                new MethodBasedEvaluationContext(root, method, call.getArguments(), PARAMETERS);
        context.setBeanResolver(new BeanFactoryResolver(beans));
        try {
            return Optional.of(asText(expression.getValue(context)));
        } catch (ExpressionException | IllegalArgumentException e) {
            throw new IllegalArgumentException(
                    "the key " + expression.getExpressionString() + " of " + ClassUtils.getQualifiedMethodName(method)
                            + ": " + e.getMessage(),
                    e);
        }
    }

    /** The text of {@link Object#toString} differs between instances, which would then not exclude each other. */
    private static String asText(@Nullable Object value) {
        if (value == null) throw new IllegalArgumentException("it is null");
        if (value instanceof Iterable<?> parts && !(value instanceof Comparable)) parts.forEach(KeyExpression::asText);
        String text = value.toString();
        checkParts(value, text);
        return text;
    }

    private static void checkParts(@Nullable Object part, String text) {
        if (part == null || part instanceof CharSequence) return;
        if (text.contains(part.getClass().getName() + "@" + Integer.toHexString(part.hashCode())))
            throw new IllegalArgumentException("a " + part.getClass().getTypeName() + " has no toString of its own");
        if (part instanceof Optional<?> optional) checkParts(optional.orElse(null), text);
        else if (part instanceof Collection<?> items) items.forEach(item -> checkParts(item, text));
        else if (part instanceof Map<?, ?> map) checkParts(List.of(map.keySet(), map.values()), text);
        else if (part instanceof Record)
            for (RecordComponent component : part.getClass().getRecordComponents()) {
                Method accessor = component.getAccessor();
                if (accessor.trySetAccessible()) checkParts(ReflectionUtils.invokeMethod(accessor, part), text);
            }
    }
}
