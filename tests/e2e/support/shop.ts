/** A site `shop` and its rehearsals, on hosts that are added to the lab, with their own state and an SSH store. */
import { existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { parse, stringify } from "yaml";
import { addressOf, lab, on, PREFIX } from "./hosts";
import { copyDir, LAB } from "./places";
import { Running } from "./processes";
import { keyFile, setUpBackups } from "./rebuild";
import { tell } from "./steps";

export const STORE = `${PREFIX}7`;

export const stateDir = (): string => join(copyDir(), "shop-state");
const stackFile = (stack: string): string => join(copyDir(), `Pulumi.${stack}.yaml`);

/** With the key and the secrets of `shop`. */
export function writeSite(stack: string, site: object): void {
    const file = stackFile("shop");
    const before = (existsSync(file) ? parse(readFileSync(file, "utf8")) : {}) as { config?: object };
    writeFileSync(stackFile(stack), stringify({ ...before, config: { ...before.config, "pulumi-mesos:site": site } }));
}

function start(stack: string, line: string, input?: string): Running {
    tell(`pulumi-mesos ${line} -s ${stack}`);
    mkdirSync(stateDir(), { recursive: true });
    const env = { ...process.env, PULUMI_BACKEND_URL: `file://${stateDir()}`, PULUMI_CONFIG_PASSPHRASE: "shop" };
    const args = ["cli/pulumi-mesos.mjs", ...line.split(" "), "-s", stack];
    return new Running(line, process.execPath, args, { cwd: copyDir(), env, input, timeoutSec: 1500 });
}

/** @returns what it wrote */
export async function run(stack: string, line: string, status = 0, input?: string): Promise<string> {
    const { code, text } = await start(stack, line, input).ended;
    if (code !== status) throw new Error(`${line}: exit status ${code}\n${text}`);
    if (line.startsWith("restore")) tell(text);
    return text;
}

export const restore = (more = ""): string => `restore -i ${keyFile()} ${more}`.trim();
export const UP = "up --yes --skip-preview";
export const listStore = (): Promise<string> => on(STORE, "find /srv/store -printf '%p %s %T@\\n' | sort");

async function remove(...hosts: string[]): Promise<void> {
    for (const host of hosts) if (existsSync(join(LAB, "hosts", host))) await lab("remove", host);
}

export async function install(...hosts: string[]): Promise<void> {
    await remove(...hosts);
    for (const host of hosts) await lab("add", host);
}

/** @returns the section `backup` */
export async function setUpStore(data?: object): Promise<object> {
    await install(STORE);
    await on(STORE, "mkdir /srv/store; mount -t tmpfs -o size=100M store /srv/store");
    const to = `ssh://root@${addressOf(STORE)}/srv/store`;
    return { ...(await setUpBackups()), to, data };
}

export async function createShop(): Promise<void> {
    await run("shop", "stack init");
    await run("shop", UP);
}
