package dev.grapevine.agent;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class JoinSettingTest {
    @Test
    void commasSeparateSeedsButNotSelectors() {
        String provider = "provider=k8s label_selector=\"app=web,tier in (a, b)\" host_network=true";

        assertThat(JoinSetting.split("a:1,b:2")).containsExactly("a:1", "b:2");
        assertThat(JoinSetting.split(provider)).containsExactly(provider);
        JoinSetting.validate(List.of(provider, "a:1", "provider=srv service=gossip domain=example.org"));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            provider=aws secret_access_key=hush            | join provider=aws: unknown provider; use k8s or srv
            label_selector=app=web                         | join: expected "provider=NAME
            provider=k8s label_selector=a in (b)           | with double quotes
            provider=k8s                                   | set label_selector
            provider=k8s label_selector=a kubeconfig=hush  | unknown key kubeconfig
            provider=k8s label_selector=a port=70000       | port must be 1 to 65535
            provider=k8s label_selector=a port=1 port=2    | port is given twice
            provider=k8s label_selector=a token_file=/none | cannot read the token file /none
            provider=srv service=gossip                    | set either service and domain, or name
            provider=srv name=a..b                         | invalid SRV name
            provider=srv name=a name_server=b              | invalid name server
            """)
    void aBadProviderIsNamed(String entry, String message) {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> JoinSetting.validate(List.of(entry)))
                .withMessageContaining(message)
                .withMessageNotContaining("hush");
    }
}
