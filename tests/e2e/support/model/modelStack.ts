/** The model site's stack in the tests' copy of the checkout, and what its servers report. */
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { parse, parseDocument, stringify } from "yaml";
import { type HttpRequest, readText, sendRequest } from "../../../../clients/http/request";
import type { PublishedRun } from "../../../../clients/releases/types";
import type { Status } from "../../../../workloads/campaigns/program/api";
import { PYTHON } from "../analysis";
import { addressOf } from "../hosts";
import { copyDir, ROOT } from "../places";
import { type Result, run } from "../processes";
import type { StackOutputs } from "../stack";
import { eventually, tell } from "../steps";
import {
    applyOverlay,
    fillPlaceholders,
    listModelFiles,
    MODEL_HOSTS,
    PAGES_DOMAIN,
    type Surroundings,
} from "./overlay";
import { onHost, read, scratch } from "./surroundings";

export const BALANCER = addressOf(MODEL_HOSTS.alifrontend);

const stackFile = (): string => join(copyDir(), "Pulumi.prod.yaml");

export const passphrase = { current: "model" };

export function tryMesos(line: string, input?: string): Promise<Result> {
    tell(`pulumi-mesos ${line}`);
    const env = {
        ...process.env,
        PULUMI_BACKEND_URL: `file://${scratch("state")}`,
        PULUMI_CONFIG_PASSPHRASE: passphrase.current,
    };
    const args = ["cli/pulumi-mesos.mjs", ...line.split(" "), "-s", "prod"];
    return run(process.execPath, args, { cwd: copyDir(), env, input, timeoutSec: 3000 });
}

/** A command that must succeed. @returns its standard output */
export async function mesos(line: string, input?: string): Promise<string> {
    if (line.startsWith("up ")) outputs = undefined;
    const { code, text, stdout } = await tryMesos(line, input);
    if (code !== 0) throw new Error(`pulumi-mesos ${line}: exit status ${code}\n${text}`);
    return stdout;
}

/** With `--force`, because its schedule may have just started another run. */
export const runJob = (id: string): Promise<string> => mesos(`run ${id} --wait --force`);

export async function declareModel(around: Surroundings, secrets: Readonly<Record<string, string>>): Promise<void> {
    for (const file of listModelFiles())
        writeFileSync(join(copyDir(), "prod", file), fillPlaceholders(read(ROOT, "prod", file), around));
    const site = applyOverlay(read(ROOT, "Pulumi.prod.yaml"), around);
    writeFileSync(stackFile(), stringify({ config: { "pulumi-mesos:site": site } }));
    mkdirSync(scratch("state"));
    await mesos("stack init");
    for (const [name, value] of Object.entries(secrets)) await mesos(`config set --secret ${name}`, value);
}

type Outputs = StackOutputs & {
    readonly workloads: Readonly<Record<"campaigns" | "campaignTokens", Readonly<Record<string, string>>>> & {
        readonly marathon: { readonly username: string };
    };
};
let outputs: Outputs | undefined;

export const readOutputs = async (): Promise<Outputs> =>
    (outputs ??= JSON.parse(await mesos("stack output --show-secrets --json")) as Outputs);

const toKeys = (path: string): string[] => ["config", "pulumi-mesos:site", ...path.split(".")];

/** @param section below `workloads`, such as `builds.store` */
export const hostOf = (section: string): string => String(readField(`workloads.${section}.host`));

export const readField = (path: string): unknown =>
    toKeys(path).reduce<unknown>(
        (value, key) => (value as Record<string, unknown> | undefined)?.[key],
        parse(read(stackFile())),
    );

/** Edits the stack file. */
export function setField(path: string, value: unknown): void {
    const document = parseDocument(read(stackFile()));
    document.setIn(toKeys(path), document.createNode(value));
    writeFileSync(stackFile(), document.toString());
    outputs = undefined;
}

export const urlOf = (host: string, port: number, path = "/"): string => `http://${addressOf(host)}:${port}${path}`;

export async function fetchText(url: string, options: Partial<HttpRequest> = {}): Promise<string> {
    const response = await sendRequest(new URL(url), { headers: {}, ...options, signal: AbortSignal.timeout(120_000) });
    const text = await readText(response);
    if ((response.statusCode ?? 500) >= 300) throw new Error(`${url}: HTTP ${response.statusCode} ${text}`);
    return text;
}

/** As a script does that has a page's token. The lab has no DNS, so names below the pages' domain lead to the load balancer. */
export async function fetchPage(url: string, token: string): Promise<string> {
    const { host, pathname } = new URL(url);
    const headers = { Host: host, Authorization: `Bearer ${token}` };
    const server = host.endsWith(PAGES_DOMAIN) ? BALANCER : host;
    return fetchText(`https://${server}${pathname}`, { headers, ca: (await readOutputs()).authorities });
}

/** @param campaign `KIND/NAME` */
export async function fetchCampaign(campaign: string, path: string): Promise<string> {
    const { campaigns, campaignTokens } = (await readOutputs()).workloads;
    return fetchPage(`${campaigns[campaign]}${path}`, campaignTokens[campaign] ?? "");
}

export const fetchJson = async <T>(host: string, port: number, path = "/status.json"): Promise<T> =>
    JSON.parse(await fetchText(urlOf(host, port, path))) as T;

/** Repeats expectations until they hold. */
export async function until<T>(what: string, check: () => Promise<T> | T): Promise<T> {
    let failure: unknown;
    const attempt = async (): Promise<{ value: T } | undefined> => {
        try {
            return { value: await check() };
        } catch (error) {
            failure = error;
            return undefined;
        }
    };
    const { value } = await eventually(what, attempt, { timeoutSec: 900, everyMs: 4000 }, () => String(failure));
    tell(what);
    return value;
}

export async function findRun(tag: string): Promise<PublishedRun> {
    const { releases } = await fetchJson<{ releases: PublishedRun[] }>(hostOf("builds.store"), 8731);
    const [found, ...others] = releases.filter(({ version }) => version.startsWith(`O2 ${tag}-`));
    if (found === undefined || others.length > 0)
        throw new Error(`${tag} has not one run: ${JSON.stringify(releases)}`);
    return found;
}

export const readProduction = async (): Promise<Status> =>
    JSON.parse(await fetchCampaign("production/minimum-bias", "status.json")) as Status;

/** Runs a cell in a new kernel, through the load balancer. */
export async function runCell(user: string, code: string): Promise<unknown> {
    const { authorities, workloads } = await readOutputs();
    const { url = "", token = "" } = workloads.notebooks?.[user] ?? {};
    const { host } = new URL(url);
    const headers = { Host: host, Authorization: `token ${token}` };
    const answer = await fetchText(`https://${BALANCER}/api/kernels`, { method: "POST", headers, ca: authorities });
    const { id: kernel } = JSON.parse(answer) as { id: string };
    const client = hostOf(`analysis.users.${user}`);
    await onHost(client, "cat >run_cell.py", read(__dirname, "../analysis/run_cell.py"));
    const request = JSON.stringify({ host, token, authorities, balancer: BALANCER, kernel, code });
    return JSON.parse(await onHost(client, `${PYTHON} run_cell.py`, request));
}
