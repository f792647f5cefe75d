/** The stack file and the state when a restore finds the stack's key lost. tests/engine does the same with the real engine. */
import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parse, parseDocument, stringify } from "yaml";
import { RestoredStack } from "../../../../operations/restore/restoredStack";
import type { RescueSite } from "../../../../operations/rescue/site";
import { PulumiStack } from "../../../../stack/pulumiStack";
import { listEncryptedSettings, type RevealedStack } from "../../../../stack/stackKey";

let folder: string;
let log: string[];
let commands: string[];
/** By command; each occurs once. */
let errors: Map<string, string>;
/** The last input of `stack import`. */
let imported: string | undefined;
/** What a stack without a key gets: a salt, or nothing in Pulumi Cloud. */
let newSalt: string | undefined;

const environment = process.env;
const fileOf = (suffix = ""): string => join(folder, `Pulumi.s.yaml${suffix}`);
const readText = (suffix = ""): string => readFileSync(fileOf(suffix), "utf8");
const listCopies = (): string[] => readdirSync(folder).flatMap((name) => /\.before.*/.exec(name) ?? []);
const secure = (key: string, value: string) => ({ secure: `${key}:${value}` });

function locate(args: readonly string[]): unknown[] {
    const name = args.at(-1) ?? "";
    const [key = "", ...below] = args.includes("--path") ? name.replaceAll("]", "").split("[") : [name];
    return ["config", key.includes(":") ? key : `p:${key}`, ...below.map((step) => JSON.parse(step) as unknown)];
}

/** Answers `pulumi config`. A value is encrypted as `KEY:VALUE`, and a key or provider that is called "lost" does not work. */
function answerConfig(args: readonly string[], input: string): string {
    const document = parseDocument(readText());
    const [provider, path] = [document.get("secretsprovider"), locate(args)];
    const field = provider === undefined ? "encryptionsalt" : "encryptedkey";
    const key = (document.get(field) ?? (provider === undefined ? newSalt : "new")) as string | undefined;
    const decrypt = (text: unknown): string => {
        if (typeof text !== "string") throw new Error("configuration key 'x' not found");
        if (key === "lost" || !text.startsWith(`${key}:`)) throw new Error("cannot decrypt");
        return text.replace(/^\w+:/, "");
    };
    if (args[1] === "--show-secrets")
        return listEncryptedSettings(readText())
            .map(({ ciphertext }) => decrypt(ciphertext))
            .join();
    const plain = document.getIn(path);
    if (args[1] === "get") return typeof plain === "string" ? plain : decrypt(document.getIn([...path, "secure"]));
    if (args[1] === "rm") document.deleteIn(path);
    else if (args[1] !== "set") throw new Error("unknown command");
    else if (key === "lost" || provider === "lost") throw new Error("incorrect passphrase");
    else document.setIn(path, args[2] === "--secret" ? secure(String(key), input.replace(/\n$/, "")) : input);
    if (key !== undefined) document.set(field, key);
    writeFileSync(fileOf(), String(document));
    return "";
}

function answer(args: readonly string[], input: string): string {
    const command = args.slice(0, 2).join(" ");
    const error = errors.get(command);
    errors.delete(command);
    if (error !== undefined) throw new Error(error);
    if (command === "stack import") imported = input;
    if (command === "stack export") return imported ?? "{}";
    return args[0] === "config" ? answerConfig(args, input) : "";
}

beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), "restored-stack-"));
    writeFileSync(join(folder, "Pulumi.yaml"), "name: p\nruntime: nodejs\n");
    [log, commands, errors, imported, newSalt] = [[], [], new Map<string, string>(), undefined, "new"];
    process.env = { ...environment, PULUMI_BACKEND_URL: "" };
    jest.spyOn(PulumiStack.prototype, "tryCommand").mockImplementation(async (args, { input = "" } = {}) => {
        commands.push(args.join(" "));
        await Promise.resolve();
        try {
            return { code: 0, stdout: Buffer.from(answer(args, String(input))), stderr: "" };
        } catch (error) {
            return { code: 255, stdout: Buffer.alloc(0), stderr: (error as Error).message };
        }
    });
});
afterEach(() => rmSync(folder, { recursive: true }));
afterAll(() => {
    process.env = environment;
    jest.restoreAllMocks();
});

const stateWith = (provider: object): string =>
    JSON.stringify({ version: 3, deployment: { secrets_providers: provider, resources: [{ urn: "saved" }] } });
const saved = (value: string, ...path: (string | number)[]) => ({ path, value, ciphertext: `lost:${value}` });

/** @param backup null if its secrets need the stack's key */
function open(
    settings: object | undefined,
    backup: Partial<RevealedStack> | null = {},
    secrets: string[] = [],
): RestoredStack {
    if (settings !== undefined) writeFileSync(fileOf(), `# Production\n\n\n${stringify(settings)}`);
    const site = { folder, stack: "org/p/s", file: fileOf(), plan: { secrets: secrets.map((name) => ({ name })) } };
    const revealed =
        backup === null ? undefined : { state: stateWith({ type: "passphrase" }), settings: [], ...backup };
    return new RestoredStack(
        site as unknown as RescueSite,
        () => Promise.resolve(revealed),
        (line) => log.push(line),
        false,
    );
}

const passphrase = (salt: string) => ({ type: "passphrase", state: { salt } });
const cloud = (url: string, encryptedkey: string) => ({ type: "cloud", state: { url, encryptedkey } });

describe("the stack's key", () => {
    test.each([
        [{ encryptionsalt: "own" }, passphrase("own")],
        [{ secretsprovider: "kms", encryptedkey: "own" }, cloud("kms", "own")],
    ])("stays if it works, even after one failure, and the file is left as it was: %j", async (key, provider) => {
        const stack = open({ ...key, config: { "p:token": secure("own", "t") } });
        const original = readText();
        errors.set("stack select", "the backend is busy");
        await stack.importState("encrypted", (text) => text.replace("saved", "edited"));
        expect([readText(), listCopies(), log]).toEqual([original, [], []]);
        expect(imported).toBe(stateWith(provider).replace("saved", "edited"));
        expect(commands.filter((command) => command.startsWith("config get"))).toEqual([]);
    });

    test.each([
        [{ encryptionsalt: "lost" }, { encryptionsalt: "new" }, passphrase("new")],
        [
            { secretsprovider: "kms", encryptedkey: "lost" },
            { secretsprovider: "kms", encryptedkey: "new" },
            cloud("kms", "new"),
        ],
        [{ secretsprovider: "lost", encryptedkey: "own" }, { encryptionsalt: "new" }, passphrase("new")],
    ])("is replaced if it is lost, and the former file is kept for its owner: %j", async (key, newKey, provider) => {
        const config = { "p:motd": "word ".repeat(40).trim() };
        const stack = open({ ...key, config });
        const original = readText();
        await stack.importState("encrypted");
        expect([parse(readText()), imported]).toEqual([{ ...newKey, config }, stateWith(provider)]);
        expect(readText()).toContain(config["p:motd"]);
        expect([readText(".before-restore"), statSync(fileOf(".before-restore")).mode & 0o777]).toEqual([
            original,
            0o600,
        ]);
        expect(log).toEqual([expect.stringContaining("gets a new key"), expect.stringContaining("commit it")]);
    });

    test("is replaced without overwriting the copy of an earlier attempt", async () => {
        writeFileSync(fileOf(".before-restore"), "the first key");
        await open({ encryptionsalt: "lost" }).importState("");
        await open({ encryptionsalt: "lost" }).importState("");
        expect([listCopies(), readText(".before-restore")]).toEqual([
            [".before-restore", ".before-restore~"],
            "the first key",
        ]);
    });

    test("stays, and nothing is imported, if no new one works either", async () => {
        newSalt = "lost";
        const stack = open({ secretsprovider: "lost", encryptedkey: "own" });
        const original = readText();
        await expect(stack.importState("")).rejects.toThrow(/the state was not imported.*incorrect passphrase/);
        expect([readText(), listCopies(), imported]).toEqual([original, [], undefined]);
    });

    test("is made for a program's stack that has no file", async () => {
        expect(existsSync(fileOf())).toBe(false);
        await open(undefined).importState("");
        expect(imported).toBe(stateWith(passphrase("new")));
    });

    test.each([
        [{ type: "service", state: "as saved" }, "", "as saved"],
        [{ type: "passphrase" }, "", { url: "https://api.pulumi.com", project: "p", stack: "s" }],
        [{ type: "passphrase" }, "https://pulumi.test", { url: "https://pulumi.test", project: "p", stack: "s" }],
    ])("is left to Pulumi Cloud, for a state with %j and the backend %p", async (provider, url, state) => {
        [newSalt, process.env["PULUMI_BACKEND_URL"]] = [undefined, url];
        await open({ config: {} }, { state: stateWith(provider) }).importState("");
        expect(imported).toBe(stateWith({ type: "service", state }));
    });

    test("is needed for a backup that has no secrets of its own", async () => {
        const stack = open({ encryptionsalt: "own" }, null);
        await stack.importState("encrypted", (text) => `edited ${text}`);
        expect(imported).toBe("edited encrypted");
        errors.set("stack import", "cannot decrypt");
        await expect(stack.importState("encrypted")).rejects.toThrow(/cannot decrypt\n.*pulumi-mesos adopt/);
    });
});

describe("secret settings", () => {
    test("that cannot be decrypted get the backup's values or go, with a warning where that may be wrong", async () => {
        const config = {
            "p:same": secure("lost", "key\n"),
            "p:changed": secure("lost", "newer"),
            "p:done": secure("own", "newer"),
            "p:site": { logins: [secure("lost", "added"), secure("lost", "b"), secure("lost", "added too")] },
        };
        const settings = [
            saved("key\n", "p:same"),
            saved("older", "p:changed"),
            saved("older", "p:done"),
            saved("b", "p:site", "logins", 1),
        ];
        await open({ encryptionsalt: "own", config }, { settings }).importState("");
        expect(parse(readText())).toHaveProperty("config", {
            "p:same": secure("own", "key\n"),
            "p:changed": secure("own", "older"),
            "p:done": secure("own", "newer"),
            "p:site": { logins: [secure("own", "b")] },
        });
        expect(parse(readText(".before-restore"))).toHaveProperty("config", config);
        expect(log.slice(1).map((line) => line.split(" ").slice(1, 5).join(" "))).toEqual([
            'p:site["logins"][2] was set after',
            'p:site["logins"][0] was set after',
            "p:changed was set again",
        ]);
    });

    test("of the site that the file lacks come from the backup, so that up does not generate new ones", async () => {
        const config = { "p:encrypted": secure("own", "current"), "p:plain": "current" };
        const settings = ["p:encrypted", "p:plain", "pulumi-mesos:adopted", "p:unused"].map((key) =>
            saved("old\n", key),
        );
        await open({ encryptionsalt: "own", config }, { settings }, [
            "generated",
            "encrypted",
            "plain",
            "adopted",
        ]).importState("");
        expect(parse(readText())).toHaveProperty("config", {
            ...config,
            "pulumi-mesos:adopted": secure("own", "old\n"),
        });
        expect([listCopies(), log.at(-1)]).toEqual([
            [".before-restore"],
            expect.stringContaining("adopted was missing"),
        ]);
    });

    test("are read from the backup only while the stack has neither its key nor a state", async () => {
        const config = {
            "p:token": secure("lost", "t"),
            "p:other": secure("lost", "o"),
            "p:fine": secure("own", "new"),
        };
        const backup = { settings: [saved("t", "p:token"), saved("old", "p:fine")] };
        const read = (name: string, own: typeof backup | null = backup) =>
            open({ encryptionsalt: "own", config }, own).readConfigSecret(name);
        expect([await read("token"), await read("fine")]).toEqual(["t", "new"]);
        await expect(read("other")).rejects.toThrow("cannot read the secret other");
        await expect(read("token", null)).rejects.toThrow("cannot read the secret token");
        imported = stateWith({});
        await expect(read("token")).rejects.toThrow("cannot read the secret token");
    });
});

describe("the state is exported again", () => {
    const [PLAIN, REVEALED] = ["stack export", "stack export --show-secrets"];
    const [SERVICE, APP] = ["--target mesos:index:HostConfig::m1", "--target mesos:index:MarathonApp::web"];

    test.each([
        [[], []],
        [["stack import"], [PLAIN, REVEALED]],
        [[`up ${SERVICE}`], [PLAIN, REVEALED]],
        [
            [`refresh ${SERVICE}`, `up ${SERVICE}`],
            [PLAIN, REVEALED],
        ],
        [["up", "refresh", `up --yes ${SERVICE} ${SERVICE}`], [PLAIN]],
        [
            ["up", `up ${SERVICE} ${APP}`],
            [PLAIN, REVEALED],
        ],
        [
            ["up", "up"],
            [PLAIN, REVEALED],
        ],
    ])("after %j: %j", async (changes, expected) => {
        const stack = open({});
        const run = async (...lines: string[]): Promise<void> => {
            for (const line of lines) await stack.runCommand(line.split(" "));
        };
        await run(...changes.slice(0, -1), PLAIN, REVEALED, ...changes.slice(-1));
        commands = [];
        await run(PLAIN, REVEALED);
        expect(commands).toEqual(expected);
    });

    test.each([
        ["the backend is busy", 2],
        ["no stack named s", 1],
    ])("after the error %p only if that may pass", async (error, count) => {
        const stack = open({});
        errors.set("stack export", error);
        await stack.exportState().catch(() => stack.exportState());
        await stack.exportState();
        expect(commands).toHaveLength(count);
    });
});
