/** Passwords that users choose, on their way to hosts and back. */
import { parseZooKeeperAddress } from "../../../clients/zookeeper/address";
import { maskSecrets, passwordsIn } from "../../../common/masking";
import { parseUnits } from "../../../operations/diagnose/unitState";
import { extractSecrets } from "../../../operations/rescue/hostSecrets";
import { fillSecrets } from "../../../site";
import { checkGivenSecrets } from "../../../site/checks/givenSecrets";
import { repeatsSecrets } from "../../../site/plan/launchers";
import { agentPaths } from "../../../site/plan/paths";
import { listServices } from "../../../site/plan/services";
import { awkwardTexts } from "../../support/awkwardTexts";
import { changed, planOf, textOf } from "./sites";

const plan = planOf(
    changed({ "frameworks marathon": { roles: ["web"], users: ["www"] }, "marathon members": ["bm1"] }),
);
const passwords = awkwardTexts(100, /\n/).map((text) => `pw${text}d`);
const files = Object.entries(Object.fromEntries(listServices(plan).flatMap((spec) => Object.entries(spec.files))))
    .filter(([path, { secrets }]) => secrets.length > 0 && !repeatsSecrets(path) && path !== agentPaths.httpCredentials)
    .filter(([path]) => !path.endsWith(".pem"))
    .map(([, file]) => file);
const fill = (text: string, password: string): string =>
    fillSecrets(text, Object.fromEntries(plan.secrets.map(({ name }) => [name, password])));

test("the masters' credentials stay JSON", () => {
    for (const secret of [...passwords, "two\nlines"]) {
        const text = fill(textOf(plan.masters.members, "/etc/mesos/credentials.json"), secret);
        expect((JSON.parse(text) as { credentials: unknown[] }).credentials).toContainEqual({
            principal: "agent",
            secret,
        });
    }
});

test("a rescue reads them back from every file", () => {
    for (const password of passwords)
        for (const { content, secrets } of files)
            expect(extractSecrets(content, fill(content, password))).toEqual(
                new Map(secrets.map((name) => [name, password])),
            );
});

test("a rescue does not take an agent's own password for the operator's", () => {
    const content = textOf(plan.pools[0]?.agents ?? [], agentPaths.httpCredentials);
    expect(extractSecrets(content, fill(content, "pw"))).toEqual(new Map());
});

test("the text of any file is enough to mask them", () => {
    for (const password of passwords)
        for (const { content } of files) {
            const output = `${password} ${JSON.stringify(password)} ${encodeURIComponent(password)} agent`;
            expect(maskSecrets(output, passwordsIn(fill(content, password)))).toBe(
                '[secret] "[secret]" [secret] agent',
            );
        }
});

test("journal lines from before the masking are shown without them", () => {
    const line = (login: string): string =>
        `--master zk://a:2181/mesos --zk zk://u:${login}@a:2181/m --http_credentials ${login} --secret_file /s`;
    expect(parseUnits(`-- log --\n${line("a/b@c")}\n`).log).toEqual([line("[secret]")]);
});

test.each(["a@b", "a/b"])("a ZooKeeper address can have the password %s", (password) => {
    expect(parseZooKeeperAddress(`zk://u:${password}@h:1/x`)).toEqual({
        servers: ["h:1"],
        path: "/x",
        digest: { user: "u", password },
    });
});

test.each([
    ['p"w\\d7', []],
    ["abc/d", ["zookeeper-digest"]],
    ["abc@d", ["marathon-zookeeper"]],
    ["abc:d", ["marathon-http"]],
    ["abc\nd", ["marathon-http", "marathon-keystore", "marathon-zookeeper", "zookeeper-digest"]],
])("%j is refused where its reader cannot take it", (password, names) => {
    const issues = checkGivenSecrets(plan.secrets, () => password);
    expect(issues.map(({ path }) => path).sort()).toEqual(names);
    expect(JSON.stringify(issues)).not.toContain("abc");
});
