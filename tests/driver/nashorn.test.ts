import { execFileSync } from "node:child_process";
import { join } from "node:path";
import { ROOT } from "../e2e/support/places";
import { CLASS_PATH, SMALL_JVM } from "./cluster";

test("the jar supplies the regular expressions that Metronome takes from Nashorn", () => {
    const agent = `-javaagent:${join(ROOT, "programs/driver/mesos-http-driver.jar")}`;
    const program = ["-cp", CLASS_PATH, "pulumimesos.test.SchemaPattern", "[a-z]+\\-\\d$", "my job-1", "job-x"];
    expect(execFileSync("java", [...SMALL_JVM, agent, ...program], { encoding: "utf8" })).toBe("true\nfalse\n");
});
