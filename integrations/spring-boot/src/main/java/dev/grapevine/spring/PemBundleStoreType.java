package dev.grapevine.spring;

import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.boot.autoconfigure.ssl.PemSslBundleProperties;
import org.springframework.boot.autoconfigure.ssl.SslProperties;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.context.EnvironmentAware;
import org.springframework.core.env.Environment;
import org.springframework.core.env.StandardEnvironment;

/**
 * Lets Spring load the node's PEM bundle whatever the order of its certificates. Spring puts them into a key store in memory,
 * and the default type, PKCS #12, refuses all but an ordered chain without duplicates. JKS takes any. Reading the files
 * ourselves would not do, since Actuator opens the key store of every bundle.
 */
final class PemBundleStoreType implements BeanPostProcessor, EnvironmentAware {
    private Environment environment = new StandardEnvironment(); // until Spring sets the application's

    /** A constructor's argument could make Spring create the application's factory beans before its post-processors. */
    @Override
    public void setEnvironment(Environment environment) {
        this.environment = environment;
    }

    @Override
    public Object postProcessAfterInitialization(Object bean, String name) {
        if (bean instanceof SslProperties ssl) {
            String own = Binder.get(environment)
                    .bind("grapevine.tls.bundle", String.class)
                    .orElse(null);
            PemSslBundleProperties bundle = ssl.getBundle().getPem().get(own);
            if (bundle != null) useJks(bundle);
        }
        return bean;
    }

    private static void useJks(PemSslBundleProperties bundle) {
        if (bundle.getKeystore().getType() != null) return;
        bundle.getKeystore().setType("JKS");
        // JKS needs one. It protects nothing, since the store is never written.
        if (bundle.getKey().getPassword() == null) bundle.getKey().setPassword("in-memory");
    }
}
