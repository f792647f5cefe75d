/** Campaigns in the stack file: their checks, and what their host gets. */
import { readContent } from "../../../../common/programMark";
import { planRestarts } from "../../../../provider/host/config";
import { requiresRestart } from "../../../../provider/host/inspect";
import { requestPackages } from "../../../../provider/host/packages";
import { checkConfigSize } from "../../../../site/stackFile/configSize";
import { observation } from "../../../fakes/host";
import { faultsOf, planOf, type Tree, warningsOf } from "../../site/sites";
import { campaignWith, pass1, pilot, planWith, settingsOf, siteWith } from "./sites";

const merge = { command: "hadd {output} {inputs}" };
const listWarnings = (changes: Tree) => warningsOf(siteWith(changes)).filter(({ code }) => code.startsWith("CAMPAIGN"));

test("each campaign has its own token, whose rotation restarts nothing", () => {
    const name = "campaign-production-pilot-token";
    const { secrets, workloads } = planOf(siteWith({ secrets: { generations: { [name]: 2 } } }));
    expect(workloads.campaigns.map(({ tokenSecret }) => tokenSecret)).toEqual([
        "campaign-validation-pass1-token",
        name,
    ]);
    expect(secrets).toContainEqual(expect.objectContaining({ name, ownGeneration: 2 }));
    const config = campaignWith("pilot");
    const { tokenFile = "" } = settingsOf(config);
    expect(config.files[tokenFile]).toMatchObject({ mode: "0600", owner: "workqueue", secrets: [name] });
    expect(Object.values(config.units).flatMap(({ restartOn }) => restartOn)).not.toContain(tokenFile);
});

test("on EL, the site's own package of CCTools stands in for the library's", () => {
    const library = requestPackages(campaignWith("pilot").packages).find(({ name }) => name === "python3-workqueue");
    expect(library?.otherNames).toEqual({ dnf: ["coop-computing-tools"] });
});

test.each<[string, unknown, boolean]>([
    ["jobs", 20_000, false],
    ["retries", 9, false],
    ["chunk", 20_000, false],
    ["timeLimitSec", 60, false],
    ["resources diskMiB", 5000, false],
    ["merge", merge, false],
    ["seed", 2, true],
    ["port", 9200, true],
    ["dir", "/data/pilot", true],
])("preview and rollout agree on whether %s restarts a campaign", (field, value, restarts) => {
    const [before, after] = [campaignWith("pilot"), campaignWith("pilot", { [`${pilot} ${field}`]: value })];
    expect(planRestarts(before, after).length > 0).toBe(restarts);
    expect(requiresRestart(after, observation(before))).toBe(restarts);
});

describe("inputList", () => {
    const listed = { [`${pass1} inputs`]: undefined, [`${pass1} inputList`]: "in.txt" };
    const withList = (text: string) => campaignWith("pass1", listed, { "in.txt": text });
    const copy = "/etc/mesos-campaign/validation-pass1.inputs";

    test("is copied, and only other inputs restart the campaign", () => {
        const config = withList("# raw\r\n/a\r\n\r\n/b");
        expect(settingsOf(config).work).toMatchObject({ inputList: copy });
        expect(config.files[copy]?.content).toBe("/a\n/b\n");
        expect(planRestarts(config, withList("/a\n/b\n"))).toEqual([]);
        expect(planRestarts(config, withList("/a\n/c\n"))).toMatchObject([{ because: [copy] }]);
    });

    test("can be on the host", () => {
        const config = campaignWith("pass1", { ...listed, [`${pass1} inputList`]: "/data/in.txt" });
        expect(settingsOf(config).work).toMatchObject({ inputList: "/data/in.txt" });
        expect(config.files[copy]).toBeUndefined();
    });

    test("with 100,000 URLs takes little room in the state", () => {
        const folder = `root://eos.example.org/${"/directory".repeat(10)}`;
        const text = Array.from({ length: 100_000 }, (_, index) => `${folder}/${index}.root\n`).join("");
        const content = withList(text).files[copy]?.content ?? "";
        expect(content.length).toBeLessThan(2 ** 20);
        expect(readContent(content)?.equals(Buffer.from(text))).toBe(true);
    });

    test("reports its first faults with file and line, and without logins", () => {
        const result = planWith(listed, { "in.txt": `/a\nhttps://me:hush@example.org/a\n${"/a\n".repeat(50)}` });
        expect(result).toMatchObject({ issues: [2, 3, 4, 5, 6].map((line) => ({ file: "in.txt", line })) });
        expect(JSON.stringify(result)).toContain("46 more");
        expect(JSON.stringify(result)).not.toContain("hush");
    });

    test.each([
        ["numbers", "12345\n".repeat(1_000_000), 5, "at least 95 more"],
        ["URLs with commas", "root://h//a,root://h//b", 1, "several inputs"],
        ["one long line", "/data/a,".repeat(100_000), 1, "more than 4096 characters"],
    ])("refuses a file of %s in a few lines", (_, text, count, message) => {
        const result = planWith(listed, { "in.txt": text });
        expect(result).toHaveProperty("issues.length", count);
        expect(JSON.stringify(result)).toContain(message);
        expect(JSON.stringify(result).length).toBeLessThan(3000);
    });

    test("is advised for a stack file that is too large", () => {
        expect(checkConfigSize({ site: "x".repeat(2 ** 17) })?.issue.fix).toMatch(/inputList.*inputsFrom/);
    });
});

describe("inputsFrom", () => {
    const chained = { [`${pass1} inputs`]: undefined, [`${pass1} inputsFrom`]: "pilot" };

    test.each([
        [undefined, "/var/lib/mesos-campaign/production-pilot"],
        ["/data/mc/", "/data/mc"],
    ])("becomes the folder of a production with the dir %s", (dir, inputsFrom) => {
        expect(settingsOf(campaignWith("pass1", { ...chained, [`${pilot} dir`]: dir })).work).toMatchObject({
            inputsFrom,
        });
    });

    test.each([
        [{ [`${pass1} inputsFrom`]: "pilots" }, 'did you mean "pilot"?'],
        [{ [`${pass1} host`]: "mesos1" }, "`host: store1`"],
    ])("refuses %j", (changes, fix) => {
        expect(faultsOf(siteWith({ ...chained, ...changes }))).toMatchObject([
            { code: "CAMPAIGN_INPUTS", fix: expect.stringContaining(fix) as string },
        ]);
    });
});

test.each<[string, string[]]>([
    ["{event} {event}", ["did you mean {events}?"]],
    ["--event={event}", ["did you mean {events}?"]],
    ["; sed -i 's/SEED/${seed}/' card", ["write {seed}"]],
    ["; sed -i 's/${seed}/{seed}/; s|{EVENTS}|{events}|' card", []],
    [`; python3 -c 'for event in range(3): print(f"{event}")'`, []],
    ["; seed={seed} sh -c 'sim ${seed}'", []],
    ["'", ["correct its syntax"]],
    ["{SEED} {out} {job_id}", ["did you mean {seed}?", "did you mean {output}?", "did you mean {job}?"]],
    ["'${seed}'", ["write {seed}"]],
    ["| awk '{print} {next} {exit}' ${x} ${event} \"${seed}\" {} {a,b} '${input}'", []],
])("the faults of a command with %s", (text, fixes) => {
    const faults = faultsOf(siteWith({ [`${pilot} command`]: `sim {seed} {output} ${text}` }));
    expect(faults.map(({ fix }) => fix)).toEqual(fixes.map((fix) => expect.stringContaining(fix) as string));
});

test("a command with 3,000 nested substitutions is refused", () => {
    const command = `sim {seed} {output} ${"$(".repeat(3000)}a${")".repeat(3000)}`;
    expect(faultsOf(siteWith({ [`${pilot} command`]: command }))).toMatchObject([
        { path: "workloads.productions.pilot.command", message: expect.stringContaining("nesting depth") as string },
    ]);
});

test("refuses two campaigns in one folder of one host", () => {
    const shared = { [`${pilot} dir`]: "/data/x", [`${pass1} dir`]: "/data//x/" };
    expect(faultsOf(siteWith(shared))).toMatchObject([{ code: "CAMPAIGN_DIR" }]);
    expect(faultsOf(siteWith({ ...shared, [`${pass1} host`]: "mesos1" }))).toEqual([]);
});

test.each([
    [String.raw`echo {\"seed\":{seed},\"n\":1} >{output}`, 1],
    ["sim --range={{seed},5} {output}", 1],
    [`sim --range='{1,5}' -o={output},{seed} "{a:1,b:2}"; cp card{,.old}; awk '{a=1,2}'`, 0],
])("braces that dash kept together get a warning: %s", (command, count) => {
    const codes = listWarnings({ [`${pilot} command`]: command }).map(({ code }) => code);
    expect(codes).toEqual(Array(count).fill("CAMPAIGN_BRACES"));
});
