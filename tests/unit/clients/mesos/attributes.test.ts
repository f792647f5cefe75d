/** Expectations after src/common/values.cpp, src/common/attributes.cpp and src/tests/values_tests.cpp of Mesos 1.11. */
import { parseAttribute, readAttribute } from "../../../../definitions/mesos/attributes";

test.each([
    ["alma 9", "text", "alma9"],
    ["gpu,ssd", "text", "gpu,ssd"],
    ["0x1F", "text", "0x1F"],
    ["1.2.3", "text", "1.2.3"],
    ["1e999", "text", "1e999"],
    ["007", "scalar", "7"],
    ["9.10", "scalar", "9.1"],
    ["1e3", "scalar", "1000"],
    ["0.12345", "scalar", "0.123"],
    ["-0", "scalar", "0"],
    ["[5-9, 1-4]", "ranges", "[1-9]"],
    ["[1,2]", "ranges", "[1-2]"],
])("%s is %s and appears in constraints as %s", (declared, type, seen) => {
    expect(parseAttribute(declared).type).toBe(type);
    expect(readAttribute(declared)).toBe(seen);
});

test.each([" ", "{gpu,ssd}", "a{b}", "a[1]", "a]", "[1-2-3]", "[a-b]", "(a", "1e-310"])(
    "%j stops the agent",
    (text) => {
        expect(parseAttribute(text).type).toBe("invalid");
    },
);

test.each(["-5", "inf", "NaN"])("%s stops agents of all releases, but not of later code", (text) => {
    expect(parseAttribute(text)).toEqual({ type: "unsupportedNumber", text });
});
