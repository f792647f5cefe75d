/**
 * Starts Python on a host; its arguments follow. Python 3.6 takes the encoding of paths from the locale, which is ASCII if ssh passes on
 * none, or one that the host lacks. Python sets the variable itself, so that sudo needs to allow nothing but `python3`.
 */
export const pythonCommand = `python3 -Sc 'import os, sys; os.environ["LC_ALL"] = "C.UTF-8"; os.execv(sys.executable, [sys.executable] + sys.argv[1:])'`;

/** Python's arguments to run the program in the first line of standard input, a JSON string, and leave the rest to that program. */
export const RUN_FIRST_LINE = "-c 'import json, sys; exec(json.loads(sys.stdin.buffer.readline()))'";
