#!/usr/bin/env bash
# Where the clocks change by half an hour, Spring's CronExpression misses a time that exists, or returns the time that it was given.
#
# On Lord Howe Island, 02:00 becomes 02:30 in October, and 01:30 in April. 02:56 exists on both days, and 01:00 is not repeated.
# next() must return a later time than its argument.
#
# Seen with spring-context 7.1.1. Needs mvn and a JDK 17 or newer. Takes about 15 s.
# Output seen:
#   0 56 1,2 * * * after 2032-10-03T01:56+10:30: 2032-10-04T01:56+11:00
#   0 0 1,17 * * * after 2033-04-03T01:00+11:00: 2033-04-03T01:00+11:00
set -euo pipefail
dir=$(mktemp -d)
trap 'rm -rf "$dir"' EXIT
cd "$dir"

cat >pom.xml <<'XML'
<project><modelVersion>4.0.0</modelVersion><groupId>x</groupId><artifactId>x</artifactId><version>1</version><dependencies>
<dependency><groupId>org.springframework</groupId><artifactId>spring-context</artifactId><version>7.1.1</version></dependency>
</dependencies></project>
XML
mvn -q -B dependency:copy-dependencies -DoutputDirectory=lib >/dev/null
cat >Next.java <<'JAVA'
import java.time.LocalDateTime;
import java.time.ZoneId;
import org.springframework.scheduling.support.CronExpression;
class Next {
    public static void main(String[] args) {
        for (int i = 0; i < args.length; i += 2) {
            var after = LocalDateTime.parse(args[i + 1]).atZone(ZoneId.of("Australia/Lord_Howe"));
            System.out.println(args[i] + " after " + after.toOffsetDateTime() + ": "
                    + CronExpression.parse(args[i]).next(after).toOffsetDateTime());
        }
    }
}
JAVA
java -cp 'lib/*' Next.java '0 56 1,2 * * *' 2032-10-03T01:56 '0 0 1,17 * * *' 2033-04-03T01:00 | tee seen

diff seen - <<'SEEN'
0 56 1,2 * * * after 2032-10-03T01:56+10:30: 2032-10-04T01:56+11:00
0 0 1,17 * * * after 2033-04-03T01:00+11:00: 2033-04-03T01:00+11:00
SEEN
