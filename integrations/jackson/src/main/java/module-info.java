/** A JSON codec for typed values: {@link dev.grapevine.jackson.JacksonCodec}. The application requires Jackson 2 or 3. */
module dev.grapevine.jackson {
    requires static org.jspecify;
    requires transitive dev.grapevine;
    requires static com.fasterxml.jackson.databind;
    requires static tools.jackson.databind;

    exports dev.grapevine.jackson;
}
