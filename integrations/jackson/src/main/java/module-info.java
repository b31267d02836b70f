/** A JSON codec for typed values: {@link dev.grapevine.jackson.JacksonCodec}. */
module dev.grapevine.jackson {
    requires static org.jspecify;
    requires transitive dev.grapevine;
    requires transitive tools.jackson.databind;

    exports dev.grapevine.jackson;
}
