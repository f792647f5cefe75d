/** Which safeguards each of Pulumi's commands gets. They have suites of their own. */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { UserError } from "../../../../common/errors";
import { runGuarded } from "../../../../stack/deploy/commands";
import { checkCheckout, deploy, type Deployed } from "../../../../stack/deploy/deploy";
import { checkDestroy } from "../../../../stack/deploy/destroyCheck";
import type { UpDisplay } from "../../../../stack/deploy/display";
import { runUp } from "../../../../stack/deploy/up";
import { runPulumi, type StackRun } from "../../../../stack/engine/run";
import { startPrepared } from "../../../../stack/engine/start";
import { askForPassphrase, isInTerminal } from "../../../../stack/passphrase";
import { appOf, begin, captureOutput, contextIn, LOCKED, scriptEngine } from "./engine";

jest.mock("../../../../stack/deploy/deploy", () => ({
    checkCheckout: jest.fn(),
    deploy: jest.fn(),
    DeploymentRefused: jest.requireActual<{ UserError: unknown }>("../../../../common/errors").UserError,
}));
jest.mock("../../../../stack/deploy/destroyCheck", () => ({ checkDestroy: jest.fn() }));
jest.mock("../../../../stack/deploy/up", () => ({ runUp: jest.fn() }));
jest.mock("../../../../stack/engine/run", () => ({ runPulumi: jest.fn() }));
jest.mock("../../../../stack/engine/start", () => ({ startPrepared: jest.fn() }));
jest.mock("../../../../stack/passphrase");

const written = captureOutput();
const folder = mkdtempSync(join(tmpdir(), "pulumi-mesos-commands-"));
const file = join(folder, "Pulumi.s.yaml");
const location = { stack: "org/s", folder, file };
const [web, db] = [appOf("web"), appOf("db")];
const backUp = jest.fn();
const display: UpDisplay = {
    openView: () => ({ update: () => undefined, close: () => undefined }),
    showPlan: () => Promise.resolve(() => undefined),
    showReport: () => Promise.resolve(),
    showEnd: () => Promise.resolve(),
};
let engine: ReturnType<typeof scriptEngine>;
let isLockLost: boolean;

beforeEach(() => {
    jest.clearAllMocks();
    rmSync(file, { force: true });
    engine = scriptEngine([web], [...begin("updating", web), ...begin("creating", db)]);
    isLockLost = false;
    jest.mocked(startPrepared).mockReturnValue(engine.start);
    jest.mocked(isInTerminal).mockReturnValue(false);
    jest.mocked(checkDestroy).mockResolvedValue(undefined);
    jest.mocked(runUp).mockResolvedValue({ code: 3, stderr: "of up", hasSucceeded: false });
    jest.mocked(deploy).mockImplementation((_, work) => work(() => isLockLost, false));
});
afterAll(() => rmSync(folder, { recursive: true }));

function guard(line: string, { backend = "file:///state", env = {} } = {}) {
    const prepared: StackRun = {
        stack: {
            folder,
            file,
            backend,
            backendWithoutToken: backend,
            project: "p",
            name: "s",
            fullName: "org/s",
            isNew: false,
        },
        engine: { pulumi: "pulumi", env },
        run: (args, options) => Promise.resolve(engine.answer(args, options)),
    };
    jest.mocked(runPulumi).mockImplementation(
        async (args, options) => (await options?.runOnStack?.(args, prepared)) ?? -1,
    );
    return runGuarded(line.split(" "), { backUp, consents: ["given"], createDisplay: () => Promise.resolve(display) });
}

const lastRequest = () => jest.mocked(deploy).mock.lastCall?.[0];
const lastOutcome = (): unknown => jest.mocked(deploy).mock.results.at(-1)?.value;

test.each(["up --help", "destroy -h", "config get key", "refresh --preview-only"])("%s only runs", async (line) => {
    expect(await guard(line)).toEqual({ code: 0, stderr: "" });
    expect([engine.listNames(), lastRequest()]).toEqual([line.split(" ", 1), undefined]);
});

test("a preview compares the checkout and knows of begun creations, but takes no lock and records nothing", async () => {
    await guard("preview");
    expect([engine.listNames(), lastRequest()]).toEqual([["preview"], undefined]);
    expect(checkCheckout).toHaveBeenCalledWith(location, expect.objectContaining({ name: "org/s" }), "warn");
    expect(contextIn(engine.find("preview")?.env)).toEqual({
        interrupted: [db.urn],
        stateFile: expect.stringContaining("state.json") as string,
    });
    expect(checkDestroy).not.toHaveBeenCalled();
});

describe("up", () => {
    test.each([
        ["up", "ask"],
        ["update --yes", "protect"],
        ["up --non-interactive", "protect"],
    ])("%s is a deployment; about a stale checkout it will %s", async (line, staleCheckout) => {
        expect(await guard(line)).toEqual({ code: 3, stderr: "of up" });
        const args = line.split(" ");
        expect(lastRequest()).toMatchObject({ verb: args[0], location, backUp, consents: ["given"], staleCheckout });
        expect(jest.mocked(runUp).mock.calls).toMatchObject([[{ args }, { stack: lastRequest()?.stack }]]);
    });

    test.each([
        ["up", {}, true],
        ["up -m=--diff", {}, true],
        ["up", { PULUMI_MESOS_DISPLAY: "pulumi" }, false],
        ["up", { TERM: "dumb" }, false],
        ["up --diff", {}, false],
        ["up --target urn", {}, false],
        ["up --non-interactive", {}, false],
    ])("%s with %j has our display in a terminal: %p", async (line, env, isOwn) => {
        Object.assign(process.env, env);
        await guard(line);
        jest.mocked(isInTerminal).mockReturnValue(true);
        await guard(line);
        expect(jest.mocked(runUp).mock.calls.map(([, run]) => run.display === display)).toEqual([false, isOwn]);
    });

    test("is refused with an unknown display", async () => {
        process.env["PULUMI_MESOS_DISPLAY"] = "fancy";
        expect(await guard("up")).toEqual({ code: 1, stderr: "" });
        expect(written.errors).toMatch(/^error: .*PULUMI_MESOS_DISPLAY is "fancy"/);
        expect(deploy).not.toHaveBeenCalled();
    });

    test("does not hide a bug behind an exit status", async () => {
        jest.mocked(runUp).mockRejectedValue(new TypeError("a bug"));
        await expect(guard("up")).rejects.toThrow(TypeError);
    });
});

describe.each(["destroy", "import"])("%s", (verb) => {
    test.each(["", "failed"])("is a deployment that first records what a killed run has begun (%#)", async (stderr) => {
        engine.errors.set(verb, stderr);
        expect(await guard(verb)).toEqual({ code: stderr === "" ? 0 : 255, stderr });
        expect(engine.listNames()).toEqual(["refresh", verb]);
        expect(engine.find(verb)).toMatchObject({ keepsErrors: true });
        expect(lastRequest()).toMatchObject({ verb, location, staleCheckout: "ignore" });
        expect(await lastOutcome()).toMatchObject({ hasSucceeded: stderr === "" });
        await lastRequest()?.backUp({} as Deployed);
        expect(backUp).toHaveBeenCalledTimes(verb === "destroy" ? 0 : 1);
    });

    test.each(["the state is locked", "the site's lock is lost"])("does not start if %s", async (reason) => {
        if (reason.endsWith("lost")) isLockLost = true;
        else engine.errors.set("refresh", LOCKED);
        await guard(verb);
        expect(engine.listNames()).toEqual(["refresh"]);
        expect(await lastOutcome()).toMatchObject({ hasSucceeded: false });
    });
});

test("the volumes are checked before a destroy of the whole stack", async () => {
    await guard("destroy --target urn");
    expect(checkDestroy).not.toHaveBeenCalled();
    await guard("destroy");
    expect(checkDestroy).toHaveBeenCalledTimes(1);
    jest.mocked(checkDestroy).mockRejectedValue(new UserError("volumes would be lost"));
    expect(await guard("destroy")).toMatchObject({ code: 1 });
    expect(deploy).toHaveBeenCalledTimes(2);
});

test("the consents that remove a rehearsal reach its destroy", async () => {
    jest.mocked(checkDestroy).mockResolvedValue(["s:volumes:/db"]);
    await guard("destroy");
    expect(lastRequest()).toMatchObject({ consents: ["s:volumes:/db"] });
});

test("only a refresh is told the offline hosts", async () => {
    writeFileSync(file, "config: { pulumi-mesos:site: { cluster: c, hosts: { w1: { offline: true } } } }");
    await guard("import");
    await guard("refresh");
    expect(["import", "refresh"].map((name) => contextIn(engine.find(name)?.env).offline)).toEqual([
        undefined,
        { cluster: "c", hosts: ["w1"] },
    ]);
});

describe("the passphrase", () => {
    const SALT = "config: {}\nencryptionsalt: v1\n";

    test.each([
        ["preview", SALT, {}, true, "typed"],
        ["preview", SALT, {}, false, undefined],
        ["preview --non-interactive", SALT, {}, true, undefined],
        ["preview", SALT, { PULUMI_CONFIG_PASSPHRASE: "" }, true, undefined],
        ["preview", SALT, { PULUMI_CONFIG_PASSPHRASE_FILE: "file" }, true, undefined],
        ["preview", "# encryptionsalt: v1\n", {}, true, undefined],
        ["preview", undefined, {}, true, undefined],
    ])(
        "is asked for only if it is needed, unknown, and somebody can answer (%#)",
        async (line, text, env, isTerminal, passphrase) => {
            if (text !== undefined) writeFileSync(file, text);
            jest.mocked(isInTerminal).mockReturnValue(isTerminal);
            jest.mocked(askForPassphrase).mockResolvedValue("typed");
            await guard(line, { env });
            expect(engine.find("preview")?.env?.["PULUMI_CONFIG_PASSPHRASE"]).toBe(passphrase);
        },
    );
});

describe("a key that only Pulumi Cloud has", () => {
    const [CLOUD, SECRET] = ["https://cloud.invalid", "config: { a: { secure: x } }"];

    test.each([
        ["stack rm --force", CLOUD, undefined, 1],
        ["stack remove -f", "", "", 1],
        ["stack rm --force", "http://cloud.invalid", "", 1],
        ["stack rm --preserve-config", CLOUD, SECRET, 1],
        ["stack rm --preserve-config", CLOUD, "config: { insecure: true }", 0],
        ["stack rm", CLOUD, SECRET, 0],
        ["stack rm --force", CLOUD, "encryptionsalt: v1", 0],
        ["stack rm --force", "s3://bucket?endpoint=https://s3.invalid", "", 0],
        ["stack import --force", CLOUD, "", 0],
        ["config rm --force", CLOUD, "", 0],
    ])("%s on %j with the stack file %j ends with %d", async (line, backend, text, code) => {
        if (text !== undefined) writeFileSync(file, text);
        expect(await guard(line, { backend })).toMatchObject({ code });
        expect(engine.listNames()).toHaveLength(1 - code);
    });

    test("is deleted with the consent that the refusal names", async () => {
        await guard("stack rm --force", { backend: CLOUD });
        expect(written.errors).toContain("PULUMI_MESOS_CONFIRM=s:forget:key\n");
        process.env["PULUMI_MESOS_CONFIRM"] = "s:forget:key";
        await guard("stack rm --force", { backend: CLOUD });
        expect(engine.listNames()).toEqual(["rm"]);
    });
});
