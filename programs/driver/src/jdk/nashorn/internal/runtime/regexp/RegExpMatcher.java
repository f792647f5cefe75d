package jdk.nashorn.internal.runtime.regexp;

/** See {@link RegExpFactory}. */
public interface RegExpMatcher {
    /** Whether the pattern occurs in the text, from this index on. */
    boolean search(int start);
}
