/** `zookeeper.settings` and `zookeeper.javaOptions`. The names are those of ZooKeeper's administrator's guide. */
import { formatPath } from "../fieldPath";
import { NEEDED_COMMANDS } from "../plan/zookeeper";
import type { SiteConfig } from "../schema";
import type { Report } from "./report";
import { checkValue } from "./settings";

type ZooKeeperConfig = SiteConfig["zookeeper"];

/** Settings that the plan writes or relies on, and what to do instead. */
const OWNED: readonly (readonly [RegExp, string])[] = [
    [/^tickTime$/, "set `tickTimeMs`"],
    [/^(initLimit|syncLimit|dataDir|dataLogDir|clientPort)$/, "set the field of that name"],
    [/^maxClientCnxns$/, "set `maxClientConnections`"],
    [/^admin\.(enableServer|serverPort)$/, "set `adminPort`"],
    [/^admin\.(snapshot|restore)\.enabled$/, "set `snapshots`"],
    [/^quorumListenOnAllIPs$/, "set `listenOnAllAddresses`"],
    [/^(sslQuorum|sslQuorumReloadCertFiles|portUnification|ssl\.quorum\..*)$/, "set `tls`"],
    [
        /^((server|group|weight)\..*|peerType|dynamicConfigFile|reconfigEnabled)$/,
        "remove it: the voting members are set in `members`",
    ],
    [/^clientPortAddress$/, "remove it: clients and health checks use several addresses of a member"],
    [/^skipACL$/, "remove it: every client could then change the state of masters and schedulers"],
];

const findOwned = (name: string): string | undefined => OWNED.find(([pattern]) => pattern.test(name))?.[1];

function checkSetting(path: string, name: string, value: string, report: Report): void {
    const fix = findOwned(name);
    const words = value.split(",").map((word) => word.trim());
    if (!/^[A-Za-z0-9][\w.-]*$/.test(name))
        report.addError("FLAG_NAME", path, "is not a valid name", {
            value: name,
            allowed: "letters, digits, dots, _ and -",
        });
    else if (fix !== undefined) report.addError("FLAG_OWNED", path, "cannot be set here", { value, fix });
    else if (
        name === "4lw.commands.whitelist" &&
        !words.includes("*") &&
        !NEEDED_COMMANDS.every((word) => words.includes(word))
    )
        report.addError("FLAG_VALUE", path, "lacks commands that health checks and monitoring need", {
            value,
            fix: JSON.stringify([...new Set([...NEEDED_COMMANDS, ...words])].join(", ")),
        });
    checkValue(path, value, false, report);
}

export function checkZooKeeperSettings({ settings, javaOptions, existing }: ZooKeeperConfig, report: Report): void {
    for (const [name, value] of Object.entries(settings))
        checkSetting(formatPath(["zookeeper", "settings", name]), name, String(value), report);
    for (const [index, option] of javaOptions.entries()) {
        const path = formatPath(["zookeeper", "javaOptions", index]);
        // ZooKeeper reads most settings as system properties too.
        const [, name, value = ""] = /^-Dzookeeper\.([^=]+)=?(.*)$/.exec(option) ?? [];
        if (/^-Xm[sx]/.test(option))
            report.addError("FLAG_OWNED", path, "cannot be set here", { value: option, fix: "set `heapMiB`" });
        else if (name === undefined) checkValue(path, option, false, report);
        else checkSetting(path, name, value, report);
    }
    for (const [field, values] of Object.entries({ settings: Object.keys(settings), javaOptions }))
        if (existing !== undefined && values.length > 0)
            report.addError("ZK_WHICH", `zookeeper.${field}`, "this site does not configure existing members", {
                fix: "remove this setting",
            });
}
