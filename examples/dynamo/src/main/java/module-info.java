/** Amazon's Dynamo. As a module, it can only be compiled against the packages that Grapevine exports to everyone. */
module dev.grapevine.examples.dynamo {
    requires static org.jspecify;
    requires dev.grapevine;
    requires dev.grapevine.jackson;
    requires info.picocli;
    requires java.net.http;
    requires jdk.httpserver;
    requires lmdbjava;
    requires org.slf4j;
    requires tools.jackson.databind;

    opens dev.grapevine.examples.dynamo; // for Jackson and picocli
}
