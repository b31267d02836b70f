package dev.grapevine.cli.manage;

import dev.grapevine.cli.output.Numbers;
import dev.grapevine.management.ManagementRequest;
import dev.grapevine.management.ManagementRequest.Mode;
import picocli.CommandLine.Command;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.TypeConversionException;

/** {@code grapevine state quota}. */
@Command(
        name = "quota",
        description = "Set a collection's quota on all nodes, in place of the application's.",
        footer = {"  grapevine state quota sessions 64MiB", "  grapevine state quota sessions default"})
final class StateQuotaCommand extends WriteCommand {
    @Parameters(index = "0", paramLabel = "COLLECTION", description = "A map, set or counter.")
    private String collection = "";

    @Parameters(
            index = "1",
            paramLabel = "SIZE",
            converter = QuotaConverter.class,
            description = "Such as 500KB, 64MiB or 2GiB; or default, for the application's quota.")
    private long bytes;

    static final class QuotaConverter implements ITypeConverter<Long> {
        @Override
        public Long convert(String text) {
            if (text.equals("default")) return 0L;
            long size = new Numbers.SizeConverter().convert(text);
            if (size <= 0)
                throw new TypeConversionException("'" + text + "' is no quota: give a size above 0, or default");
            return size;
        }
    }

    @Override
    ManagementRequest.Write request(Mode mode) {
        return new ManagementRequest.SetQuota(collection, bytes, mode);
    }
}
