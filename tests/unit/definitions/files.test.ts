import { readDefinitions, type ReadFiles } from "../../../definitions/files";
import { checkApp, plainMarathon } from "../../../definitions/marathon";
import { formatValue } from "../../../common/json";

const values = {
    config: (name: string) => ({ version: "1.2", cpus: "0.5", word: "x" })[name],
    hasSecret: (name: string) => name === "db",
    secretMark: (name: string) => `<<${name}>>`,
};
const read = (path: string, text: string): ReadFiles => readDefinitions([{ path, text }], values, plainMarathon);
const kinds = (path: string, text: string): string[] =>
    read(path, text).definitions.map(
        ({ kind, definition, source }) => `${kind} ${formatValue(definition["id"])} ${source}`,
    );
const faults = (path: string, text: string): string[] => read(path, text).findings.map(({ code }) => code);

test.each([
    ["an app", "a.json", '{"id":"/a","cmd":"ls"}', ["app /a a.json"]],
    ["an app in YAML", "a.yaml", 'id: /a\ncmd: ls\nenv: { PORT: "80" }\n', ["app /a a.yaml"]],
    ["two documents", "a.yaml", "id: /a\ncmd: ls\n---\nid: /b\ncmd: ls\n", ["app /a a.yaml#1", "app /b a.yaml#2"]],
    [
        "an app that inherits settings",
        "a.yaml",
        "- &a { id: /a, cmd: ls }\n- { <<: *a, id: /b }\n",
        ["app /a a.yaml#1", "app /b a.yaml#2"],
    ],
    ["a list", "a.json", '[{"id":"/a","cmd":"ls"},{"id":"b","run":{}}]', ["app /a a.json#1", "job b a.json#2"]],
    ["the answer to a GET of an app", "a.json", '{"app":{"id":"/a","cmd":"ls"}}', ["app /a a.json"]],
    ["the answer to a GET of all apps", "a.json", '{"apps":[{"id":"/a","cmd":"ls"}]}', ["app /a a.json"]],
    ["a pod", "p.json", '{"id":"/p","containers":[]}', ["pod /p p.json"]],
    ["a pod's status", "p.json", '{"id":"/p","status":"STABLE","spec":{"id":"/p","containers":[]}}', ["pod /p p.json"]],
    ["a byte order mark", "a.json", '\uFEFF{"id":"/a","cmd":"ls"}', ["app /a a.json"]],
    [
        "a tree of groups",
        "g.json",
        '{"id":"/g","apps":[{"id":"a","cmd":"ls"}],"groups":[{"id":"h","apps":[{"id":"b","cmd":"ls"}]}]}',
        ["app /g/a g.json/apps(0)", "app /g/h/b g.json/groups(0)/apps(0)"],
    ],
])("%s", (_what, path, text, expected) => {
    expect(kinds(path, text)).toEqual(expected);
    expect(faults(path, text)).toEqual([]);
});

test.each([
    ["a comment", "a.json", '{"id":"/a", // the app\n"cmd":"ls"}', ["FILE_JSON"]],
    ["a trailing comma", "a.json", '{"id":"/a","cmd":"ls",}', ["FILE_JSON"]],
    ["an incomplete file", "a.json", '{"id":"/a"', ["FILE_JSON"]],
    ["a key twice", "a.json", '{"id":"/a","cmd":"ls","cmd":"pwd"}', ["FILE_KEY_TWICE"]],
    ["a key twice in YAML", "a.yaml", "id: /a\ncmd: ls\ncmd: pwd\n", ["FILE_KEY_TWICE"]],
    ["text", "a.json", '"ls"', ["FILE_NOT_A_MAP"]],
    ["an app that is also a group", "a.json", '{"id":"/a","cmd":"ls","apps":[]}', ["FILE_MIXED"]],
    ["an app without settings", "a.json", '{"id":"/a"}', ["FILE_KIND"]],
    ["a schedule", "a.json", '{"id":"s1","cron":"* * * * *"}', ["FILE_SCHEDULE"]],
    ["an unknown value", "a.json", '{"id":"/a","cmd":"ls ${config:none}"}', ["FILE_VALUE_MISSING"]],
    ["an unknown secret", "a.json", '{"id":"/a","cmd":"ls","env":{"A":"${secret:none}"}}', ["FILE_VALUE_MISSING"]],
    ["text instead of a number", "a.json", '{"id":"/a","cmd":"ls","cpus":"${number:word}"}', ["FILE_NOT_A_NUMBER"]],
    ["a number in text", "a.json", '{"id":"/a","cmd":"ls ${number:cpus}"}', ["FILE_NUMBER_IN_TEXT"]],
    ["errors of a group", "g.json", '{"id":"/g","scaleBy":2,"apps":[]}', ["GROUP_SCALE_BY", "GROUP_EMPTY"]],
])("refuses %s", (_what, path, text, expected) => {
    expect(faults(path, text)).toEqual(expected);
});

test("fills in values and secrets", () => {
    const [app] = read(
        "a.json",
        '{"id":"/a","cmd":"run ${config:version} $PORT ${HOST}","cpus":"${number:cpus}","env":{"P":"u:${secret:db}@h"}}',
    ).definitions;
    expect(app?.definition).toEqual({ id: "/a", cmd: "run 1.2 $PORT ${HOST}", cpus: 0.5, env: { P: "u:<<db>>@h" } });
});

test("suggests quotation marks for YAML values that are not text", () => {
    const [app] = read("a.yaml", "id: /a\ncmd: ls\nenv: { PORT: 8080, ON: true, YES: yes }\n").definitions;
    expect(checkApp(app?.definition, plainMarathon).map(({ path, fix }) => `${path} ${fix ?? ""}`)).toEqual([
        "/env/PORT put it in quotation marks",
        "/env/ON put it in quotation marks",
    ]);
});

test("reads the answer to a GET of all groups, without the settings that nobody has made", () => {
    const answer = (id: string, more: object): object => ({
        id,
        version: "2021-01-01T00:00:00.000Z",
        dependencies: [],
        enforceRole: false,
        ...more,
    });
    const app = { id: "/old/web", cmd: "ls", version: "2021-01-01T00:00:00.000Z", tasksRunning: 1 };
    const root = answer("/", { versionInfo: null, apps: [], pods: [], groups: [answer("/old", { apps: [app] })] });
    const { definitions, groups, findings } = read("g.json", JSON.stringify(root));
    expect(definitions.map(({ definition }) => definition["id"])).toEqual(["/old/web"]);
    expect(groups).toEqual([]);
    expect(findings).toMatchObject([{ code: "GROUP_READ_ONLY", severity: "warning" }]);
});

test.each([
    ["1.10", "1.1"],
    ["007", "7"],
])("refuses the number %s where it becomes %s in a text", (written, value) => {
    const { findings } = readDefinitions(
        [{ path: "a.json", text: '{"id":"/a","cmd":"run ${config:version}"}' }],
        { ...values, config: () => value, numberText: () => written },
        plainMarathon,
    );
    expect(findings).toMatchObject([{ code: "FILE_VALUE_NUMBER", severity: "refused", value: `"${written}"` }]);
});

test("keeps the settings of groups", () => {
    expect(read("g.json", '{"id":"/g","enforceRole":true,"apps":[{"id":"a","cmd":"ls"}]}').groups).toEqual([
        { id: "/g", enforceRole: true },
    ]);
});
