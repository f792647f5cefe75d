package jdk.nashorn.internal.runtime.regexp;

import java.util.regex.Pattern;

/**
 * The part of Nashorn with which Metronome checks every job against its schema (play-json-schema-validator 0.9.4). Java
 * 15 has removed Nashorn, so the first job would end the server. Earlier versions find their own classes first.
 */
public final class RegExpFactory {
    /** The patterns in Metronome's schemas mean the same in Java as in JavaScript, and have no flags. */
    public RegExp compile(String pattern, String flags) {
        return new RegExp(Pattern.compile(pattern));
    }
}
