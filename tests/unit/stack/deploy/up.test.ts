/** The engine's commands for a user's `up`, in their order: recovery, preview, question, marks, update, clean-up. */
import { existsSync, fstatSync, mkdtempSync, rmSync, writeFileSync, writeSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parseExport, type PendingOperation, type RecordedResource } from "../../../../clients/pulumiState";
import { encodeFact } from "../../../../provider/facts";
import { parseUp } from "../../../../stack/deploy/deployment";
import type { UpDisplay } from "../../../../stack/deploy/display";
import { runUp } from "../../../../stack/deploy/up";
import { previewsAllSteps } from "../../../../stack/deploy/upPreview";
import { readArguments } from "../../../../stack/engine/arguments";
import type { ForegroundOptions } from "../../../../stack/engine/run";
import { DEPLOYMENT_SEC } from "../../../../stack/engine/stackCommands";
import { askLine, isInTerminal } from "../../../../stack/passphrase";
import type { EngineEvent } from "../../../../stack/preview/events";
import { runsPackageProgram } from "../../../../stack/program/packageProgram";
import { serviceInputs } from "../../../support/serviceInputs";
import { appOf, begin, captureOutput, contextIn, LOCKED, resourceOf, scriptEngine } from "./engine";

jest.mock("../../../../stack/passphrase");
jest.mock("../../../../stack/program/packageProgram");
jest.mock("../../../../stack/deploy/lastDeployment", () => ({ composeMessage: () => "text" }));

const written = captureOutput();
const [web, db] = [appOf("web"), appOf("db")];
const EVENT_LOG = "--event-log=/dev/fd/3";
const agents = Array.from({ length: 100 }, (_, index) =>
    resourceOf("mesos:index:HostConfig", `w${index}`, {
        id: `pool/w${index}`,
        inputs: serviceInputs({ host: `w${index}`, service: { kind: "mesosAgent" } }),
    }),
);
const metadataOf = (op: string, resource: RecordedResource) => ({
    metadata: { op, urn: resource.urn, type: resource.type, new: resource },
});
const step = (op: string, resource: RecordedResource): EngineEvent => ({ resourcePreEvent: metadataOf(op, resource) });
const done = (op: string, resource: RecordedResource): EngineEvent => ({ resOutputsEvent: metadataOf(op, resource) });
const { isTTY } = process.stdout;

/** @param answers to the questions; without any, there is no terminal */
function useTerminal(...answers: string[]): void {
    process.stdout.isTTY = answers.length > 0;
    jest.mocked(isInTerminal).mockReturnValue(answers.length > 0);
    jest.mocked(askLine).mockReset();
    for (const answer of answers) jest.mocked(askLine).mockResolvedValueOnce(answer);
}

beforeEach(() => useTerminal());
afterEach(() => {
    process.stdout.isTTY = isTTY;
    jest.useRealTimers();
});

function open(resources: RecordedResource[] = [web], pending?: PendingOperation[]) {
    const engine = scriptEngine(resources, pending);
    /** By command: the events that it logs, and what happens while it runs. */
    const events: Record<string, EngineEvent[]> = {};
    const during: Record<string, (file: number, args: readonly string[]) => unknown> = {};
    async function run(args: readonly string[], options: ForegroundOptions = {}) {
        const [name = ""] = args;
        const { file } = options;
        if (file !== undefined) for (const event of events[name] ?? []) writeSync(file, `${JSON.stringify(event)}\n`);
        await during[name]?.(file ?? -1, args);
        return engine.answer(args, options);
    }
    const up = (line: string, more: Partial<Parameters<typeof runUp>[1]> = {}) =>
        runUp(parseUp(line.split(" "), readArguments(line.split(" "))), {
            stack: engine.stack,
            run,
            isLockLost: () => false,
            ...more,
        });
    return { ...engine, events, during, up, lineOf: (name: string) => engine.find(name)?.args.join(" ") };
}

describe("a small site with the engine's own display", () => {
    test("gets one command, with the caller's context, and in a log a summary in place of the outputs", async () => {
        const { up, state, during, listNames, lineOf, find } = open();
        during["up"] = () => state.resources.push(db);
        const outcome = await up("up --yes", { context: { renews: "nothing" } });
        expect(outcome).toMatchObject({ code: 0, hasSucceeded: true, state: { resources: [web, db] } });
        expect([listNames(), lineOf("up")]).toEqual([["up"], "up --message=text --suppress-outputs --yes"]);
        expect(find("up")).toMatchObject({ keepsErrors: true, file: undefined });
        expect(Object.keys(find("up")?.env ?? {})).toEqual(["PULUMI_MESOS_RUN"]);
        expect(contextIn(find("up")?.env)).toEqual({ renews: "nothing", interrupted: [] });
        expect(written).toEqual({ output: "Changes:\n    1 created: db\n", errors: "" });
    });

    test.each([
        ["up --refresh", ["y"]],
        ["up --refresh --json", []],
    ])("%s adds nothing to the output of a terminal, or to JSON", async (line, answers) => {
        useTerminal(...answers);
        const { up, state, during, lineOf } = open();
        during["up"] = () => state.resources.push(db);
        await up(line);
        expect([lineOf("up"), written.output]).toEqual([line.replace("up", "up --message=text"), ""]);
    });

    test("with a refresh, the summary counts only real updates, from an event log that has no name", async () => {
        const { up, state, events, during, lineOf, find } = open([web, db]);
        events["up"] = [
            done("refresh", web),
            { resOutputsEvent: { ...metadataOf("update", web), planning: true } },
            done("update", db),
        ];
        during["up"] = (file) => {
            expect(fstatSync(file)).toMatchObject({ nlink: 0, mode: 0o100600 });
            state.resources = [web, db].map((resource) => ({ ...resource, modified: "now" }));
        };
        await up("up --refresh");
        expect(lineOf("up")).toContain(EVENT_LOG);
        expect(find("up")?.env).toMatchObject({ PULUMI_DEBUG_COMMANDS: "true" });
        expect(written.output).toBe("Changes:\n    1 updated: db\n");
        during["up"] = () => undefined;
        await up("up --refresh --event-log=own");
        expect(lineOf("up")).not.toContain(EVENT_LOG);
    });

    test("a state that cannot be read changes nothing about the run's result", async () => {
        const { up, errors, during } = open();
        errors.set("export", "denied");
        expect(await up("up")).toMatchObject({ hasSucceeded: true });
        during["up"] = () => errors.set("export", "denied");
        expect(await up("up")).toEqual({ code: 0, stderr: "", hasSucceeded: true, state: undefined });
        expect(written.output).toBe("");
    });
});

describe("a checkout that was deployed last", () => {
    const SAME = { steps: ["same"], goal: { inputDiff: {}, outputDiff: {} } };
    const withGoal = (goal: object) => ({ [web.urn]: { ...SAME, goal: { ...SAME.goal, ...goal } } });
    const factEvent = (kind: "pending" | "uncheckedCloud"): EngineEvent => ({
        diagnosticEvent: { severity: "debug", message: encodeFact({ kind }) },
    });
    let planFile = "";

    function openRecorded(resourcePlans: object = { [web.urn]: SAME }, pending?: PendingOperation[]) {
        jest.mocked(runsPackageProgram).mockReturnValue(true);
        const site = open([web], pending);
        site.events["preview"] = [step("same", web)];
        site.during["preview"] = (_, args) => {
            planFile = args.find((arg) => arg.startsWith("--save-plan="))?.split("=")[1] ?? "";
            writeFileSync(planFile, JSON.stringify({ resourcePlans }));
        };
        return { ...site, up: (line = "up --yes") => site.up(line, { isRecorded: true }) };
    }

    test("gets no update if that would record the same state", async () => {
        const { up, listNames } = openRecorded();
        expect(await up()).toMatchObject({ code: 0, hasSucceeded: true, state: { resources: [web] } });
        expect([listNames(), written.output, existsSync(planFile)]).toEqual([
            ["preview"],
            "Nothing to update.\n",
            false,
        ]);
    });

    test.each<[string, object]>([
        ["a step", { [web.urn]: { ...SAME, steps: ["update"] } }],
        ["a further resource", { [web.urn]: SAME, [db.urn]: SAME }],
        ["a new name", { [db.urn]: SAME }],
        ["an input", withGoal({ inputDiff: { updates: { server: {} } } })],
        ["an output", withGoal({ outputDiff: { deletes: ["siteRecord"] } })],
        ["a dependency", withGoal({ dependencies: [db.urn] })],
        ["the source of an input", withGoal({ propertyDependencies: { server: [db.urn] } })],
        ["a protection", withGoal({ protect: true })],
        ["a provider", withGoal({ provider: "other" })],
    ])("is updated if the plan has %s", async (_, plans) => {
        const { up, listNames, lineOf } = openRecorded(plans);
        await up();
        expect([listNames(), lineOf("up")]).toEqual([["preview", "up"], expect.stringContaining("--skip-preview")]);
    });

    test.each<[string, EngineEvent]>([
        ["a removal that waits for its host", factEvent("pending")],
        ["a cloud that has not answered", factEvent("uncheckedCloud")],
        [
            "a hand-over",
            { resourcePreEvent: { metadata: { op: "same", ...web, old: web, new: { ...web, retainOnDelete: true } } } },
        ],
    ])("is updated for %s", async (_, event) => {
        const { up, events, listNames } = openRecorded();
        events["preview"]?.push(event);
        await up();
        expect(listNames()).toEqual(["preview", "up"]);
    });

    test("is updated after a killed run", async () => {
        const { up, listNames } = openRecorded(undefined, begin("creating", db));
        await up();
        expect(listNames()).toEqual(["preview", "up", "import", "destroy"]);
    });

    test.each(["--refresh", "--message=audit", "--skip-preview", "--json"])(
        "is left to the engine with %s",
        async (option) => {
            const { up, listNames } = openRecorded();
            await up(`up --yes ${option}`);
            expect(listNames()).toEqual(["up"]);
        },
    );

    test.each([
        ["new MesosSite()", true],
        ["if (!pulumi.runtime.isDryRun()) announce();", false],
        ['import { announce } from "our-library";', false],
    ])("a preview of the program `%s` shows all steps: %p", (code, expected) => {
        jest.mocked(runsPackageProgram).mockReturnValue(false);
        const folder = mkdtempSync(join(tmpdir(), "pulumi-mesos-program-"));
        writeFileSync(join(folder, "index.ts"), code);
        const withoutPackage = previewsAllSteps(folder);
        writeFileSync(join(folder, "package.json"), "{}");
        const withPackage = previewsAllSteps(folder);
        rmSync(folder, { recursive: true });
        expect([withoutPackage, withPackage]).toEqual([false, expected]);
    });
});

describe("after a killed run", () => {
    test.each(["refresh", "up"])(
        "the state's lock stops the %s, unless the caller knows that it is stale",
        async (name) => {
            const [stopped, passed] = [open([web], begin("updating", web)), open([web], begin("updating", web))];
            for (const { errors } of [stopped, passed]) errors.set(name, LOCKED);
            expect(await stopped.up("up")).toMatchObject({ code: 255, stderr: LOCKED, hasSucceeded: false });
            expect(stopped.listNames().at(-1)).toBe(name);
            expect(await passed.up("up", { isLockStale: () => true })).toMatchObject({ hasSucceeded: true });
            expect(passed.listNames().join()).toContain(`${name},cancel,${name}`);
        },
    );

    test("what it was creating is announced, and removed after the update", async () => {
        const { up, listNames, find } = open([web], begin("creating", db));
        expect(await up("up")).toEqual({ code: 0, stderr: "", hasSucceeded: true, state: undefined });
        expect(listNames()).toEqual(["up", "import", "destroy"]);
        expect(contextIn(find("up")?.env)).toEqual({ interrupted: [db.urn] });
        expect(written.errors).toMatch(/^warning: an interrupted run was creating db;/);
    });

    test("nothing is removed after an update that is targeted or fails", async () => {
        const { up, errors, listNames } = open([web], begin("creating", db));
        await up("up --target web");
        expect(written.errors).toBe("");
        errors.set("up", "failed");
        expect(await up("up")).toMatchObject({ code: 255, hasSucceeded: false, state: { resources: [web] } });
        expect(listNames()).toEqual(["up", "up"]);
    });

    test("a removal that fails makes the command fail", async () => {
        const { up, errors } = open([web], begin("creating", db));
        errors.set("destroy", "refused");
        expect(await up("up")).toMatchObject({ code: 1, hasSucceeded: true, state: undefined });
        expect(written.errors).toMatch(/\nerror: .*\n$/);
    });
});

test.each([
    ["from the start", undefined, []],
    ["during the preview", "preview", ["preview"]],
    ["during the update", "up", ["preview", "up"]],
])("nothing follows the loss of the site's lock %s", async (_, last, names) => {
    const { up, listNames } = open(agents, begin("creating", db));
    const outcome = await up("up --yes", { isLockLost: () => listNames().at(-1) === last });
    expect([listNames(), outcome.hasSucceeded, outcome.state]).toEqual([names, last === "up", undefined]);
});

describe("a large site", () => {
    function openLarge(pending?: PendingOperation[], resources = agents) {
        const site = open(resources, pending);
        site.events["preview"] = [step("same", web), ...agents.slice(0, 10).map((agent) => step("update", agent))];
        return site;
    }

    test("is previewed, marked, and then updated with one write of the state", async () => {
        const { up, listNames, lineOf, find } = openLarge();
        expect(await up("up --yes")).toMatchObject({ hasSucceeded: true });
        expect(listNames()).toEqual(["preview", "import", "up"]);
        expect(lineOf("preview")).toBe(`preview ${EVENT_LOG} --suppress-outputs`);
        expect(find("preview")?.env).toMatchObject({ PULUMI_DEBUG_COMMANDS: "true", PULUMI_SKIP_CHECKPOINTS: "true" });
        expect(contextIn(find("preview")?.env)).toEqual({
            interrupted: [],
            stateFile: expect.stringContaining("state.json") as string,
        });
        const { bulk } = contextIn(find("up")?.env);
        expect(bulk).toMatchObject({ tiers: ["pool"], isRefreshed: false });
        expect(find("import")).toMatchObject({ timeoutSec: DEPLOYMENT_SEC, showErrors: true });
        expect(parseExport(String(find("import")?.input))[99]).toMatchObject({
            refreshBeforeUpdate: true,
            outputs: { __unfinished: bulk?.mark },
        });
        expect(lineOf("up")).toBe(
            `up --message=text --yes --skip-preview --target=**mesos:index:*::** ${EVENT_LOG} --suppress-outputs --yes`,
        );
        expect(find("up")?.env).toMatchObject({ PULUMI_SKIP_CHECKPOINTS: "true" });
        expect(written.errors).toBe("");
    });

    test.each([false, true])(
        "counts as refreshed unless the engine must read that resource anyway: %p",
        async (must) => {
            const { up, events, find } = openLarge(undefined, [...agents, { ...web, refreshBeforeUpdate: must }]);
            events["preview"]?.unshift(step("refresh", web));
            await up("up --yes");
            expect(contextIn(find("up")?.env).bulk?.isRefreshed).toBe(!must);
        },
    );

    test("has every step written, and says why, if something else changes too", async () => {
        const { up, events, listNames, find } = openLarge();
        events["preview"]?.push(step("create", db));
        await up("up --yes");
        expect(listNames()).toEqual(["preview", "up"]);
        expect(Object.keys(find("up")?.env ?? {})).toEqual(["PULUMI_MESOS_RUN"]);
        expect(written.errors).toContain("this run also changes db\n");
    });

    test("is marked in the state as it is after the preview", async () => {
        const recovered = openLarge(begin("updating", web));
        recovered.during["preview"] = () => (recovered.state.pending_operations = undefined);
        await recovered.up("up --yes");
        expect(recovered.listNames()).toEqual(["refresh", "preview", "import", "up"]);
        expect(contextIn(recovered.find("preview")?.env).stateFile).toBeUndefined();
        const killed = openLarge();
        killed.during["preview"] = () => (killed.state.pending_operations = begin("updating", web));
        await killed.up("up --yes");
        expect(killed.listNames()).toEqual(["preview", "up"]);
    });

    test.each(["preview", "import"])("is not updated if the %s fails", async (name) => {
        const { up, errors, listNames } = openLarge();
        errors.set(name, "failed");
        expect(await up("up --yes")).toMatchObject({ code: 255, stderr: "failed", hasSucceeded: false });
        expect(listNames().at(-1)).toBe(name);
    });

    test("needs no preview if the caller has made one", async () => {
        useTerminal("details", "y");
        const { up, lineOf, listNames } = openLarge();
        await up("up", { changes: { steps: [], isRefreshed: false } });
        expect([listNames(), written.errors]).toEqual([["up"], ""]);
        expect(lineOf("up")).toContain("--yes");
    });

    test.each([
        ["up --yes --replace urn", [], {}, ""],
        ["up --yes", [], { PULUMI_SKIP_CHECKPOINTS: "true" }, ""],
        ["up", [], {}, ""],
        ["up --non-interactive", ["y"], {}, ""],
        ["up --skip-preview", [], {}, expect.stringContaining("leave out --skip-preview")],
    ])("leaves %s to the engine (%#)", async (line, answers, env, warning: unknown) => {
        useTerminal(...answers);
        Object.assign(process.env, env);
        const { up, lineOf, listNames } = openLarge();
        await up(line);
        expect([listNames(), written.errors]).toEqual([["up"], warning]);
        expect(lineOf("up")?.replace(/ --message=text( --suppress-outputs)?/, "")).toBe(line);
    });

    test.each([
        [[" Yes "], "preview import up"],
        [["y"], "preview import up"],
        [["details", "D", "y"], "preview preview preview import up"],
        [["d", "n"], "preview preview"],
        ...["", "yesterday", "nay", "odd", "do"].map((answer): [string[], string] => [[answer], "preview"]),
    ])("with the answers %j runs: %s", async (answers, names) => {
        useTerminal(...answers);
        const { up, lineOf, listNames } = openLarge();
        const outcome = await up("up");
        expect(listNames().join(" ")).toBe(names);
        expect(outcome).toMatchObject({ code: names.endsWith("up") ? 0 : 1, stderr: "" });
        expect(lineOf("preview")?.endsWith("--diff")).toBe(answers.length > 1);
    });

    test("is not updated if the preview with details fails", async () => {
        useTerminal("d", "y");
        const { up, errors, during, listNames } = openLarge();
        during["preview"] = () => listNames().length > 0 && errors.set("preview", "failed");
        expect(await up("up")).toMatchObject({ code: 1, hasSucceeded: false });
    });
});

describe("with a display of our own", () => {
    function createDisplay() {
        const shown: unknown[] = [];
        const display: UpDisplay = {
            openView: (kind) => ({
                update: (events) => void shown.push(...events),
                close: () => void shown.push(`end of ${kind}`),
            }),
            showPlan(events) {
                shown.push(`plan of ${events.length}`);
                return Promise.resolve(() => void shown.push("details"));
            },
            showReport: () => Promise.resolve(),
            showEnd: ({ changes, hasSucceeded }) => Promise.resolve(void shown.push([changes, hasSucceeded])),
        };
        return { shown, display };
    }

    test("the engine is silent, and the display shows preview, plan, details, update and result", async () => {
        useTerminal("d", "y");
        const { shown, display } = createDisplay();
        const { up, state, events, during, lineOf, find } = open([web, db]);
        events["preview"] = [step("update", web)];
        events["up"] = [step("update", web), done("update", web)];
        const files: number[] = [];
        during["up"] = (file) => {
            files.push(file);
            state.resources = [web, db].map((resource) => ({ ...resource, modified: "now" }));
        };
        await up("up -s prod", { display });
        expect(shown).toEqual([
            ...events["preview"],
            ...["end of preview", "plan of 1", "details"],
            ...events["up"],
            "end of update",
            ["Changes:\n    1 updated: web\n", true],
        ]);
        expect([lineOf("preview"), lineOf("up")]).toEqual([
            `preview ${EVENT_LOG} --non-interactive -s prod`,
            `up ${EVENT_LOG} --non-interactive --yes --message=text --yes --skip-preview -s prod`,
        ]);
        expect(find("up")).toMatchObject({ isSilent: true, env: { PULUMI_DEBUG_COMMANDS: "true" } });
        expect(contextIn(find("up")?.env)).toEqual({ interrupted: [] });
        expect(() => files.map((file) => fstatSync(file))).toThrow("EBADF");
    });

    test("events appear while the engine runs, even if a read ends within a character", async () => {
        useTerminal("y");
        jest.useFakeTimers();
        const { shown, display } = createDisplay();
        const { up, errors, during } = open();
        const event = { diagnosticEvent: { severity: "info", message: "é" } };
        const bytes = Buffer.from(`${JSON.stringify(event)}\n`);
        during["up"] = (file) => {
            for (const part of [bytes.subarray(0, -5), bytes.subarray(-5)]) {
                writeSync(file, part);
                jest.advanceTimersByTime(200);
            }
            shown.push("engine ends");
        };
        errors.set("export", "denied").set("up", "failed");
        await up("up --skip-preview", { display });
        expect(shown).toEqual([event, "engine ends", "end of update", ["Changes:\n    1 created: web\n", false]]);
        expect([written.errors, jest.getTimerCount()]).toEqual(["failed", 0]);
    });

    test.each<[EngineEvent, boolean]>([
        [{ diagnosticEvent: { severity: "error", message: "refused" } }, true],
        [{ policyEvent: { message: "no", policyName: "p", enforcementLevel: "mandatory" } }, true],
        [{ diagnosticEvent: { severity: "warning", message: "old" } }, false],
    ])("a failed preview shows a plan only if its events have the reason: %j", async (event, hasPlan) => {
        useTerminal("y");
        const { shown, display } = createDisplay();
        const { up, errors, events, listNames } = open();
        events["preview"] = [step("same", web), event];
        errors.set("preview", "failed");
        expect(await up("up", { display })).toEqual({ code: 255, stderr: "failed", hasSucceeded: false });
        expect([shown.includes("plan of 2"), listNames()]).toEqual([hasPlan, ["preview"]]);
    });
});
