/** Keeps HAProxy's configuration up to date with Marathon's apps. */
import { execFile, spawnSync } from "node:child_process";
import { existsSync, readFileSync, renameSync, rmSync } from "node:fs";
import { promisify } from "node:util";
import { listGroups } from "../../definitions/balancer/labels";
import { firstLine } from "../../common/errors";
import { maskSecrets } from "../../common/masking";
import { type AddressHolders, noteHolders } from "./addressHolders";
import type { RoutedApp } from "./backends";
import { readIfExists, replaceFile, writeDraft } from "./files";
import { type HaproxyConfig, listBoundPorts, renderHaproxy } from "./haproxy";
import { reloadHaproxy } from "./haproxyMaster";
import { readListeningPorts } from "./listeningPorts";
import { RunningServers, splitConfig } from "./runningServers";
import { SavedServices } from "./savedServices";
import type { Service } from "./services";
import { ServingReport } from "./servingReport";
import { type BalancerSettings, type HaproxyPaths, reportSocketOf } from "./settings";

const runProgram = promisify(execFile);

/** A configuration that HAProxy did not load is not tried again for this time: each attempt pauses all connections. */
const REFUSED_MS = 60_000;

/** HAProxy prints notices and warnings before its alerts, which may quote the hash of a password. */
function explainRefusal(stderr: string, config: string): string {
    const hashes = config.match(/(?<=^ {4}user \S+ password )\S+/gm) ?? [];
    const lines = maskSecrets(stderr, hashes).trim().split("\n");
    const alerts = lines.flatMap((line) => /^\[ALERT\].*? : (.*)/.exec(line)?.[1] ?? []);
    return (alerts.length > 0 ? alerts : lines).slice(0, 3).join("; ");
}

interface Refusal {
    readonly text: string;
    readonly error: Error;
    readonly at: number;
}

/** What `haproxy -v` prints; empty if it cannot be started. */
function readHaproxyVersion(program: string): string {
    const { status, stdout } = spawnSync(program, ["-v"], { encoding: "utf8", timeout: 10_000 });
    return status === 0 ? stdout : "";
}

/** Before 2.6, that was experimental. */
const canAddServers = (version: string): boolean => !/version 2\.[0-5]\b/.test(version);

export function adaptToVersion(config: string, version: string): string {
    if (!/version 2\.[0-5]\b/.test(version)) return config;
    // Versions before 2.6 may not know these. Without the option, a reload closes the idle connections of clients.
    const adapted = config
        .replaceAll("    option idle-close-on-response\n", "")
        .replace(/ hdr Host \S+:%\[bc_dst_port\]$/gm, " hdr Host 127.0.0.1");
    // Before 2.2, the headers of a check follow its version.
    return /version 2\.[01]\b/.test(version)
        ? adapted.replaceAll("\n    http-check send ver HTTP/1.1 hdr Host ", String.raw` HTTP/1.1\r\nHost:\ `)
        : adapted;
}

export class Balancer {
    private reportedFaults = "";
    /** True at first: a running HAProxy may have an older configuration. */
    private needsReload = true;
    private refusal: Refusal | undefined;
    public readonly saved: SavedServices;
    /** Undefined before the first reload, and with a HAProxy that cannot add servers. */
    private servers: RunningServers | undefined;
    /** File with the configuration before an unfinished reload. */
    private readonly previousFile: string;
    private readonly version: string;
    private readonly serving: ServingReport;
    /** As in the configuration that HAProxy runs; undefined until this program has applied one. */
    private apps: readonly RoutedApp[] | undefined;
    private holders: AddressHolders;
    /** False while HAProxy may still run with the settings and certificates from before this program's start. */
    private hasLoadedSettings = false;

    public constructor(
        private readonly settings: BalancerSettings,
        private readonly paths: HaproxyPaths,
        private readonly log: (line: string) => void,
    ) {
        this.saved = new SavedServices(`${paths.file}.apps.json`);
        this.previousFile = `${paths.file}.previous`;
        this.version = readHaproxyVersion(paths.program);
        this.serving = new ServingReport(paths.socket);
        const saved = this.saved.read() ?? [];
        this.holders = new Map(saved.flatMap(({ app, held = [] }) => held.map((address) => [address, app] as const)));
    }

    /** The part of the report about apps. @param app @default - all that are not served */
    public async reportApps(app?: string): Promise<object> {
        const { group, tls } = this.settings;
        const apps = await this.serving.describe(this.apps ?? [], app);
        const { hasLoadedSettings } = this;
        return { group, hasTls: tls !== undefined, isStarting: this.apps === undefined, hasLoadedSettings, apps };
    }

    /**
     * Writes a configuration for the last known apps, so that HAProxy can start before Marathon answers. HAProxy must not run: every
     * port in use counts as another program's.
     */
    public writeInitialConfig(): void {
        const { text, faults } = this.render(this.saved.read() ?? [], readListeningPorts());
        faults.forEach((fault) => this.log(fault));
        replaceFile(this.paths.file, text);
        rmSync(this.previousFile, { force: true });
    }

    /** Reloads HAProxy with the last known apps, so that new certificates and settings apply even while Marathon is down. */
    public async resume(): Promise<void> {
        const services = this.saved.read();
        // A HAProxy that does not run reads them when it starts.
        if (services === undefined || !existsSync(this.paths.socket)) this.hasLoadedSettings = true;
        else await this.applyServices(services).catch((error: unknown) => this.log(firstLine(error)));
    }

    private render(services: readonly Service[], takenPorts?: ReadonlySet<number>): HaproxyConfig {
        const known = noteHolders(services, this.holders);
        const config = renderHaproxy(known, this.settings, takenPorts, reportSocketOf(this.paths));
        return { ...config, text: adaptToVersion(config.text, this.version) };
    }

    /** @throws {Error} when HAProxy refuses the configuration or does not reload; the next update tries again */
    public async updateConfig(services: readonly Service[]): Promise<void> {
        await this.applyServices(services);
        const balanced = services.filter((service) => listGroups(service).length > 0);
        this.saved.save(noteHolders(balanced, this.holders));
    }

    private async applyServices(services: readonly Service[]): Promise<void> {
        const current = readIfExists(this.paths.file);
        const config = this.renderConfig(services, current);
        await this.loadConfig(config, current);
        this.apps = config.apps;
        this.holders = config.holders;
        this.hasLoadedSettings = true;
    }

    private async loadConfig({ text, faults }: HaproxyConfig, current: string): Promise<void> {
        if (faults.join("\n") !== this.reportedFaults) faults.forEach((fault) => this.log(fault));
        this.reportedFaults = faults.join("\n");
        if (this.refusal?.text === text && Date.now() < this.refusal.at + REFUSED_MS) throw this.refusal.error;
        if (text !== current) {
            if (!this.needsReload && (await this.servers?.update(text))) return replaceFile(this.paths.file, text);
            await this.validateConfig(text);
            replaceFile(this.previousFile, current);
            replaceFile(this.paths.file, text);
            this.needsReload = true;
        }
        if (!this.needsReload) return;
        if (!(await reloadHaproxy(this.paths.socket))) this.restoreConfig(text);
        rmSync(this.previousFile, { force: true });
        this.needsReload = false;
        this.servers = canAddServers(this.version) ? new RunningServers(this.paths.socket, text) : undefined;
        const serverCount = splitConfig(text).servers.size;
        this.log(`HAProxy reloaded: ${serverCount} server${serverCount === 1 ? "" : "s"}`);
    }

    /** Leaves out ports that another program has taken: for one of them, HAProxy would refuse the whole configuration. */
    private renderConfig(services: readonly Service[], current: string): HaproxyConfig {
        const config = this.render(services);
        const ownPorts = this.listOwnPorts(current);
        const newPorts = [...listBoundPorts(config.text)].filter((port) => !ownPorts.has(port));
        if (newPorts.length === 0) return config;
        const listening = readListeningPorts();
        const takenPorts = newPorts.filter((port) => listening.has(port));
        return takenPorts.length === 0 ? config : this.render(services, new Set(takenPorts));
    }

    /** The ports that the running HAProxy has for certain. */
    private listOwnPorts(current: string): Set<number> {
        const ports = listBoundPorts(current);
        // This program ended during a reload, whose outcome is unknown.
        if (!existsSync(this.previousFile)) return ports;
        const previous = listBoundPorts(readFileSync(this.previousFile, "utf8"));
        return new Set([...ports].filter((port) => previous.has(port)));
    }

    /** HAProxy could not start with the file of a configuration that it does not load. */
    private restoreConfig(refused: string): never {
        if (existsSync(this.previousFile)) renameSync(this.previousFile, this.paths.file);
        const error = new Error(
            "HAProxy did not load the new configuration and continues with the previous one: see journalctl -u haproxy",
        );
        this.refusal = { text: refused, error, at: Date.now() };
        throw error;
    }

    private async validateConfig(text: string): Promise<void> {
        const file = writeDraft(this.paths.file, text);
        try {
            await runProgram(this.paths.program, ["-c", "-f", file]);
        } catch (error) {
            const { stderr = "" } = error as { stderr?: string };
            const reason = explainRefusal(stderr, text) || firstLine(error);
            throw new Error(`HAProxy refuses its configuration: ${reason}`, { cause: error });
        }
    }
}
