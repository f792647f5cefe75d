import { findCheckFix, parseCheckFailure } from "../../../clients/mesos/checkFailures";

// As clusterd's executors wrote them.
test.each([
    [
        "health_checker.cpp:273] HTTP health check for task 't.1' failed: curl exited with status 2: E00000000 00:00:00.000000    13 subprocess.hpp:309] RAW: EXIT with status 2: Failed to os::execvpe on path 'curl': 2",
        /^HTTP health check failed: curl is not installed$/,
        /^add curl/,
    ],
    [
        "checker_process.cpp:793] Received '403 Forbidden' (Remote container execution is disabled; enable it with --agent_subsystems=container_exec) while launching COMMAND health check for task 't.1'",
        /^Received '403 Forbidden' .* while launching COMMAND health check$/,
        /^use an `http` or `tcp` check/,
    ],
    [
        "health_checker.cpp:283] COMMAND health check for task 't.1' failed: Command terminated with signal Illegal instruction",
        /^COMMAND health check failed: its exit status is not 0$/,
        /^$/,
    ],
])("an executor's warning %#", (line, text, fix) => {
    const count = "health_checker.cpp:305] HTTP health check for task 't.1' failed 2 times consecutively";
    const log = [line, count].map((one) => `output\nW20261229 16:21:32.916857     3 ${one}\n`).join("");
    const failure = parseCheckFailure(log, "t.1") ?? "";
    expect(failure).toMatch(text);
    expect(findCheckFix([failure]) ?? "").toMatch(fix);
    expect(parseCheckFailure(log, "t.2")).toBeUndefined();
});
