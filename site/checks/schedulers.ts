/** `marathon` and `metronome`: servers, settings, HTTPS and paths in ZooKeeper. */
import { formatPath } from "../fieldPath";
import { resolveMembers } from "../plan/hosts";
import { marathonSettings, metronomeSettings } from "../plan/schedulers";
import type { SiteConfig } from "../schema";
import { marathonSchema, metronomeSchema } from "../schema/services";
import { listNeeds } from "../workloads/workload";
import { checkAuthorities, checkServerCertificate } from "./certificates";
import { checkEitherOr } from "./names";
import { checkPrincipal } from "./principals";
import type { CheckInput, Report } from "./report";
import { checkSchedulerSettings } from "./schedulerSettings";
import { checkSettings } from "./settings";

type Kind = "marathon" | "metronome";

/** Fields of the stack file for settings of Marathon and Metronome, where the names differ. */
const fields: Readonly<Record<string, string>> = {
    master: "zookeeper",
    mesos_master_url: "zookeeper",
    zk: "zkPath",
    zk_url: "zkPath",
    hostname: "hosts",
    leader_election_hostname: "hosts",
    web_ui_url: "port",
    http_port: "port",
    play_server_http_port: "port",
    https_port: "port",
    play_server_https_port: "port",
    disable_http: "tls",
    ssl_keystore_path: "tls",
    ssl_keystore_password: "tls",
    play_server_https_keystore_path: "tls",
    play_server_https_keystore_password: "tls",
    play_server_https_keystore_type: "tls",
    http_credentials: "authentication",
    mesos_role: "role",
    mesos_user: "user",
    failover_timeout: "failoverTimeoutSec",
    enable_features: "features",
};

const generated = "remove it: credentials are generated";
const refused: Readonly<Record<string, string>> = {
    mesos_authentication: generated,
    mesos_authentication_enabled: generated,
    mesos_authentication_principal: generated,
    mesos_authentication_secret_file: generated,
};
const refusedOfMarathon = {
    ...refused,
    disable_mesos_authentication: generated,
    mesos_authentication_secret: generated,
};

/** Names of all settings that the plan can set, with and without HTTPS. */
function listSettings(kind: Kind, site: SiteConfig): string[] {
    const { marathon, metronome } = site;
    const place = { site, address: "", servers: [] };
    return [undefined, { issuer: "given" as const, certificate: "", keySecret: "x" }].flatMap((tls) => {
        if (kind === "metronome")
            return metronome === undefined
                ? []
                : Object.keys(metronomeSettings({ ...metronome, settings: {}, tls }, place));
        if (marathon === undefined) return [];
        const all = { settings: {}, authentication: true, features: ["x"], defaultNetworkName: "x", tls };
        return Object.keys(marathonSettings({ ...marathon, ...all }, place));
    });
}

function checkHttps(kind: Kind, { site, hosts }: CheckInput, report: Report): void {
    const { tls, members = [], existing } = site[kind] ?? {};
    if (tls !== undefined && existing !== undefined)
        report.addError("TLS_WHICH", `${kind}.tls`, "this site does not configure existing servers", {
            fix: `remove it; to trust their certificates, set \`${kind}.existing.ca\``,
        });
    if (tls !== undefined && tls.issuer !== "site") {
        const addresses = resolveMembers(members, hosts).map(({ address }) => address);
        checkServerCertificate(`${kind}.tls`, tls, addresses, report);
    }
    if (existing?.ca === undefined) return;
    checkAuthorities(`${kind}.existing.ca`, existing.ca, report);
    const index = existing.urls.findIndex((url) => url.startsWith("http:"));
    if (index >= 0)
        report.addError(
            "TLS_WHICH",
            `${kind}.existing.urls[${index}]`,
            "`ca` is set, but this URL does not use HTTPS",
            {
                value: existing.urls[index],
                fix: "use https://…, or remove `ca`",
            },
        );
}

/** A declared lifetime must fit into the last third of the authority's lifetime, when a new authority takes over. */
function checkLifetimes({ certificates: { days, authority } }: SiteConfig, report: Report): void {
    const maximumDays = Math.floor(authority.days / 3);
    if (days !== undefined && days > maximumDays)
        report.addError("TLS_LIFE", "certificates.days", "a certificate could outlive the authority that signed it", {
            value: days,
            allowed: `up to ${maximumDays}, a third of certificates.authority.days`,
        });
}

/** Each service protects its path in ZooKeeper with all parents that it creates, so no other service can write below them. */
function checkZooKeeperPaths(site: SiteConfig, report: Report): void {
    const { masters, marathon, metronome, zookeeper } = site;
    if (zookeeper.existing?.authenticated === false) return;
    const services = {
        masters,
        marathon: marathon?.members && marathon,
        metronome: metronome?.members && metronome,
        ...Object.fromEntries(listNeeds(site, "frameworks").map(({ path, config }) => [path, config])),
    };
    const owners = new Map<string, { readonly section: string; readonly zkPath: string }>();
    for (const [section, config] of Object.entries(services)) {
        if (config === undefined) continue;
        const { zkPath } = config;
        const [parent = ""] = zkPath.split("/").filter(Boolean);
        const owner = owners.get(parent);
        if (owner === undefined) owners.set(parent, { section, zkPath });
        else if (owner.zkPath !== zkPath)
            report.addWarning(
                "ZK_PARENT",
                `${section}.zkPath`,
                `only the service that creates /${parent} in ZooKeeper can write there, but both this service and ${owner.section} use it`,
                {
                    value: zkPath,
                    fix: `use a path outside /${parent}, or create /${parent} yourself first, writable for both`,
                },
            );
    }
}

/** Marathon and Metronome on this site must not share their state or their name. */
function checkDistinct({ marathon, metronome }: SiteConfig, report: Report): void {
    if (marathon?.members === undefined || metronome?.members === undefined) return;
    if (marathon.zkPath === metronome.zkPath)
        report.addError("SCHEDULER_PATH", "metronome.zkPath", "Marathon uses the same path", {
            value: metronome.zkPath,
        });
    if (marathon.frameworkName === metronome.frameworkName)
        report.addError("SCHEDULER_NAME", "metronome.frameworkName", "Marathon uses the same name", {
            value: metronome.frameworkName,
        });
}

/** What Marathon and Metronome wait for a task to start by default, seconds. */
const LAUNCH_SEC = 300;

/** The scheduler kills a task that its agent would still give time to download its image. */
function checkLaunchTimeouts({ pools, marathon, metronome }: SiteConfig, report: Report): void {
    const launchMs = Number(marathon?.settings["task_launch_timeout"] ?? LAUNCH_SEC * 1000);
    const jobLaunchMs = Number(metronome?.settings["scheduler_task_launch_timeout"] ?? LAUNCH_SEC * 1000);
    for (const [pool, { executorRegistrationTimeoutSec: timeoutSec }] of Object.entries(pools)) {
        const path = formatPath(["pools", pool, "executorRegistrationTimeoutSec"]);
        const warn = (title: string, limitSec: number, fix: string): void =>
            report.addWarning(
                "LAUNCH_TIMEOUT",
                path,
                `${title} kills a task that has not started after ${limitSec} s, before this timeout ends`,
                {
                    value: timeoutSec,
                    fix,
                },
            );
        if (marathon?.members !== undefined && timeoutSec * 1000 > launchMs)
            warn("Marathon", launchMs / 1000, `marathon.settings.task_launch_timeout: ${timeoutSec * 1000}`);
        if (metronome?.members !== undefined && timeoutSec * 1000 > jobLaunchMs)
            warn(
                "Metronome",
                jobLaunchMs / 1000,
                `metronome.settings.scheduler_task_launch_timeout: ${timeoutSec * 1000}`,
            );
    }
}

/** Checks `marathon`, `metronome` and the lifetimes of the site's own certificates. */
export function checkSchedulers(input: CheckInput, report: Report): void {
    const { site } = input;
    checkLifetimes(site, report);
    for (const kind of ["marathon", "metronome"] as const) {
        const config = site[kind];
        if (config === undefined) continue;
        checkEitherOr("SCHEDULER_WHICH", kind, config, ["members", "existing"], report);
        checkHttps(kind, input, report);
        if (config.members === undefined) continue;
        checkPrincipal(kind, config, site, report);
        checkSettings(
            {
                path: [kind, "settings"],
                values: config.settings,
                planned: listSettings(kind, site),
                refused: kind === "marathon" ? refusedOfMarathon : refused,
                fields,
                knownFields: Object.keys(kind === "marathon" ? marathonSchema.shape : metronomeSchema.shape),
            },
            report,
        );
        checkSchedulerSettings(kind, config, report);
    }
    checkZooKeeperPaths(site, report);
    checkDistinct(site, report);
    checkLaunchTimeouts(site, report);
}
