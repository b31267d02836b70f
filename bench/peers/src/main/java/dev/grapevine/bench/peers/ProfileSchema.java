package dev.grapevine.bench.peers;

import dev.grapevine.bench.library.Profile;
import java.io.IOException;
import org.infinispan.protostream.FileDescriptorSource;
import org.infinispan.protostream.ProtobufTagMarshaller;
import org.infinispan.protostream.SerializationContext;
import org.infinispan.protostream.SerializationContextInitializer;
import tools.jackson.databind.json.JsonMapper;

/** Lets Infinispan send a {@link Profile}, as JSON. Its caches hold the objects, so no read comes here. */
final class ProfileSchema implements SerializationContextInitializer, ProtobufTagMarshaller<Profile> {
    private final JsonMapper json = new JsonMapper();

    @Override
    public void registerSchema(SerializationContext context) {
        context.registerProtoFiles(FileDescriptorSource.fromString(
                "profile.proto", "syntax = \"proto3\"; message Profile { bytes json = 1; }"));
    }

    @Override
    public void registerMarshallers(SerializationContext context) {
        context.registerMarshaller(this);
    }

    @Override
    public Class<Profile> getJavaClass() {
        return Profile.class;
    }

    @Override
    public String getTypeName() {
        return "Profile";
    }

    @Override
    public Profile read(ReadContext context) throws IOException {
        context.getReader().readTag();
        return json.readValue(context.getReader().readByteArray(), Profile.class);
    }

    @Override
    public void write(WriteContext context, Profile profile) throws IOException {
        context.getWriter().writeBytes(1, json.writeValueAsBytes(profile));
    }
}
