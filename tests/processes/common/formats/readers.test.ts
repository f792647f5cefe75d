/** Values are written by the product and read back by the programs that read them on hosts. */
import { execFileSync, spawnSync } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { readDefinitions } from "../../../../definitions/files";
import { plainMarathon } from "../../../../definitions/marathon";
import { sshArguments } from "../../../../clients/ssh/arguments";
import { escapeProperty } from "../../../../common/formats/properties";
import { parseVariables, quoteUnitArgument } from "../../../../common/formats/systemd";
import { environmentFile } from "../../../../site/plan/files";
import { fillSecrets, secretMark } from "../../../../site/plan/secrets";
import { awkwardTexts } from "../../../support/awkwardTexts";

const dir = mkdtempSync(join(tmpdir(), "readers-"));
afterAll(() => rmSync(dir, { recursive: true }));

function write(name: string, text: string): string {
    writeFileSync(join(dir, name), text);
    return join(dir, name);
}

const run = (program: string, ...args: string[]): string =>
    execFileSync(program, args, { cwd: dir, encoding: "utf8", stdio: "pipe" });
const splitItems = (output: string): string[] => output.split("\0").slice(0, -1);
const testWith = (program: string) =>
    spawnSync("sh", ["-c", `command -v ${program}`]).status === 0 ? test : test.skip;

describe("a shell gets the stack's values and secrets unchanged", () => {
    function fillCommand(cmd: string, value: string): string {
        const values = { config: () => value, hasSecret: () => true, secretMark };
        const file = { path: "a.json", text: JSON.stringify({ id: "/a", cmd }) };
        const [app] = readDefinitions([file], values, plainMarathon).definitions;
        return fillSecrets(app?.definition["cmd"] as string, { v: value });
    }

    test.each([
        ["printf %s VALUE", "VALUE"],
        ["printf %s 'a \"VALUE'", 'a "VALUE'],
        ['printf %s "it\'s \\"VALUE"', "it's \"VALUE"],
        ['printf %s "a\\VALUE"', "a\\VALUE"],
        ['printf %s "$(printf %s. VALUE)VALUE"', "VALUE.VALUE"],
        ['a=`printf %s. VALUE`; printf %s "$a"', "VALUE."],
        ['printf %s "${UNSET:-VALUE}" ${UNSET:-VALUE}', "VALUEVALUE"],
        ["# it's VALUE\nprintf %s $((1 << (2)))#VALUE", "4#VALUE"],
        ["cat <<END\n'VALUE\nEND\nprintf %s VALUE", "'VALUE\nVALUE"],
        ["cat <<'END' # a\n\"VALUE\nEND\nprintf %s VALUE", '"VALUE\nVALUE'],
    ])("%j", (command, output) => {
        const texts = ["", ...awkwardTexts(30)];
        for (const [shell, reference] of [
            ["sh", "${config:v:escaped}"],
            ["bash", "${secret:v}"],
        ] as const) {
            const script = texts.map(
                (text) => `${fillCommand(command.replaceAll("VALUE", reference), text)}\nprintf '\\0'\n`,
            );
            expect(splitItems(run(shell, "-c", script.join("")))).toEqual(
                texts.map((text) => output.split("VALUE").join(text)),
            );
        }
    });
});

/** No command prints an environment file as a service gets it, so this calls systemd's own library. */
const loadEnvironment = `
import ctypes, glob, itertools, sys
paths = glob.glob("/usr/lib*/systemd/libsystemd-shared-*.so") + glob.glob("/usr/lib/*/systemd/libsystemd-shared-*.so")
pairs = ctypes.POINTER(ctypes.c_char_p)()
assert ctypes.CDLL(paths[0]).load_env_file(None, sys.argv[1].encode(), ctypes.byref(pairs)) >= 0
sys.stdout.buffer.write(b"".join(pair + b"\\0" for pair in itertools.takewhile(bool, pairs)))
`;

testWith("systemd-analyze")("systemd reads values and secrets from an environment file", () => {
    const values = Object.fromEntries(awkwardTexts(300).map((text, i) => [`V${i}`, text]));
    const secrets = Object.fromEntries(awkwardTexts(300, /\n/).map((text, i) => [`S${i}`, text]));
    const marks = Object.fromEntries(Object.keys(secrets).map((name) => [name, secretMark(name)]));
    const text = fillSecrets(environmentFile("a", "a", {}, { ...values, ...marks }).content, secrets);
    const expected = Object.entries({ ...values, ...secrets }).map((pair) => pair.join("="));
    expect(splitItems(run("python3", "-c", loadEnvironment, write("a.env", text))).sort()).toEqual(expected.sort());
    expect(Object.fromEntries(parseVariables(text))).toEqual({ ...values, ...secrets });
});

testWith("systemd-analyze")("systemd reads the arguments of a unit's command", () => {
    const texts = awkwardTexts(200, /[\t\n]/);
    const unit = `[Unit]\nDefaultDependencies=no\n[Service]\nExecStart=/bin/echo ${texts.map(quoteUnitArgument).join(" ")}\n`;
    const dump = run("env", "SYSTEMD_LOG_LEVEL=debug", "systemd-analyze", "verify", write("a.service", unit));
    const words = /Command Line: \/bin\/echo (.*)/.exec(dump)?.[1]?.match(/"(?:[^"\\]|\\.)*"|\S+/g) ?? [];
    const read = words.map((word) => word.replace(/^"(.*)"$/, "$1").replace(/\\(.)/g, "$1"));
    // Dollar signs stay doubled until the command is started.
    expect(read).toEqual(texts.map((text) => text.split("$").join("$$")));
});

testWith("ssh")("ssh reads the path of a known_hosts file", () => {
    for (const name of awkwardTexts(20, /[/\n]|\$\{/)) {
        // Two files would be printed with one space between them.
        const knownHostsFile = write(`a  ${name}`, "");
        // -G prints the settings and does not connect.
        const settings = run("ssh", "-G", "-F", "/dev/null", ...sshArguments({ address: "127.0.0.1", knownHostsFile }));
        expect(/^userknownhostsfile (.*)$/m.exec(settings)?.[1]).toBe(knownHostsFile);
    }
});

testWith("javac")("Java reads a properties file, such as zoo.cfg", () => {
    const texts = awkwardTexts(200);
    write("a.cfg", texts.map((text, i) => `${i}=${escapeProperty(text)}\n`).join(""));
    const program = `class Read { public static void main(String[] args) throws Exception {
        var all = new java.util.Properties();
        all.load(new java.io.FileInputStream("a.cfg"));
        for (int i = 0; i < all.size(); i++) System.out.write((all.get("" + i) + "\\0").getBytes("UTF-8"));
    } }`;
    expect(splitItems(run("java", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", write("Read.java", program)))).toEqual(
        texts,
    );
});
