package pulumimesos.test;

import jdk.nashorn.internal.runtime.regexp.RegExpFactory;

/** Prints whether each text matches a pattern, with the calls that Metronome's schema validator makes. */
public final class SchemaPattern {
    private SchemaPattern() {}

    public static void main(String[] args) {
        for (int index = 1; index < args.length; index++) {
            System.out.println(
                    new RegExpFactory().compile(args[0], "").match(args[index]).search(0));
        }
    }
}
