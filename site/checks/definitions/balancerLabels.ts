/** The labels of apps, as the site's load balancers will read them. */
import { distance as editDistance } from "fastest-levenshtein";
import type { Labels } from "../../../definitions/balancer/labelReader";
import {
    type BalancedPort,
    findPlainLogins,
    portLabel,
    readBalancerLabels,
} from "../../../definitions/balancer/labels";
import { readLabelledApp } from "../../../definitions/balancer/ports";
import {
    type BalancerTlsPlan,
    hasCertificateFor,
    listCertificateNames,
    planBalancerTls,
} from "../../services/discovery/balancerTls";
import { secretsIn } from "../../plan/secrets";
import { listNeeds } from "../../workloads/workload";
import { type DeclaredWork, type DefinitionReport, listTexts } from "./work";

function checkCertified(port: BalancedPort, tls: BalancerTlsPlan, source: string, report: DefinitionReport): void {
    if (!port.redirectsToHttps && !port.usesHsts && port.tls === undefined) return;
    for (const host of port.hosts.filter((name) => !hasCertificateFor(tls, name)))
        report.warn(
            "TLS_NAMES",
            `${source}/labels/${portLabel(port.index, "VHOST")}`,
            "no certificate of the load balancers has this name, so clients will refuse HTTPS",
            {
                value: host,
                fix: "add it to loadBalancer.tls.names, or its certificate to loadBalancer.tls.certificates",
            },
        );
}

/** Names such as internal and external, or edge1 and edge2, differ on purpose. */
function isMisspelt(written: string, group: string): boolean {
    const [name, wanted] = [written.toLowerCase().replace(/["']/g, ""), group.toLowerCase()];
    if (name === wanted) return true;
    const lettersOf = (word: string): string => word.split("").sort().join("");
    const areWords = [name, wanted].every((word) => /^[a-z]{5,}$/.test(word));
    return areWords && (editDistance(name, wanted) === 1 || lettersOf(name) === lettersOf(wanted));
}

function checkGroups(labels: Labels, group: string, source: string, report: DefinitionReport): void {
    for (const [label, value] of Object.entries(labels)) {
        if (!/^HAPROXY_(\d+_)?GROUP$/.test(label) || value.split(",").some((name) => name.trim() === group)) continue;
        const meant = (value.match(/[^\s,;]+/g) ?? []).map((name) => (isMisspelt(name, group) ? group : name));
        if (meant.includes(group))
            report.warn(
                "PORT_NOT_SERVED",
                `${source}/labels/${label}`,
                `the load balancers serve only the group ${group}`,
                {
                    value,
                    fix: `did you mean ${JSON.stringify(meant.join())}?`,
                },
            );
    }
}

/** A site without load balancers may run marathon-lb itself. */
export function checkBalancerLabels({ site, items, jobs }: DeclaredWork, report: DefinitionReport): void {
    if (site.loadBalancer === undefined) return;
    const tls = planBalancerTls(site);
    const balancer = {
        group: site.loadBalancer.group,
        certificates: listCertificateNames(tls),
        pagesDomain: site.pages?.domain,
        verifiesTasks: listNeeds(site, "tlsTaskNames").length > 0,
    };
    for (const { definition, source } of [...items.filter(({ kind }) => kind === "pod"), ...jobs])
        for (const { path } of listTexts(definition, source).filter((one) => /\/labels\/HAPROXY_\w*$/i.test(one.path)))
            report.warn(
                "LABEL_IGNORED",
                path,
                "the label has no effect: the load balancers do not serve pods or jobs",
                {
                    fix: "remove it, or declare an app",
                },
            );
    for (const { definition, source } of items.filter(({ kind }) => kind === "app")) {
        const app = readLabelledApp(definition);
        checkGroups(app.labels, balancer.group, source, report);
        const { ports, findings } = readBalancerLabels(app, balancer);
        for (const { kind: effect, label, message, isAboutValue, ...details } of findings) {
            // Only the load balancers will know the value of a secret.
            if (isAboutValue && secretsIn(app.labels[label] ?? "").length > 0) continue;
            const path = `${source}/labels/${label}`;
            if (effect === "refused") report.refuse("PORT_NOT_SERVED", path, message, details);
            else report.warn("LABEL_IGNORED", path, message, details);
        }
        for (const { label, message, fix } of findPlainLogins(app, balancer))
            report.warn("LOGIN_PLAIN_TEXT", `${source}/labels/${label}`, message, { fix });
        if (tls !== undefined) for (const port of ports) checkCertified(port, tls, source, report);
    }
}
