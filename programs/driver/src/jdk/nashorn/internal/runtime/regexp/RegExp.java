package jdk.nashorn.internal.runtime.regexp;

import java.util.regex.Pattern;

/** See {@link RegExpFactory}. */
public final class RegExp {
    private final Pattern pattern;

    RegExp(Pattern pattern) {
        this.pattern = pattern;
    }

    public RegExpMatcher match(String text) {
        return pattern.matcher(text)::find;
    }
}
