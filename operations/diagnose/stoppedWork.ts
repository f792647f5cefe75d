/** The work that has stopped with a host, and the way to bring it back. */
import { listDataSets } from "../../site/services/backup/dataSets";
import { listSoleHosts, type SoleHost } from "../../site/plan/soleHosts";
import type { SiteServers } from "../observe/servers";
import { readDefinedWork } from "../observe/work/definitions";
import type { WorkItem } from "../observe/work/item";
import type { Answer, Reason } from "./answer";

function adviseMove({ host, kind, path, data }: SoleHost): string {
    if (kind === "quorum") return `bring ${host} back, or restore the site: docs/runbooks/rescue.md`;
    const edit = `name another host in \`${path}\`, and run \`pulumi-mesos up\``;
    if (data === undefined) return edit;
    return data.backup === undefined
        ? `bring ${host} back, because no backup has the data; to start empty, ${edit} with the consent that \`up\` asks for`
        : `${edit}; the work continues from the last snapshot of its data`;
}

function explainSoleHost(sole: SoleHost): Reason {
    const reason = {
        code: "stopped",
        text: `${sole.section} has stopped because this host is down.`,
        fix: adviseMove(sole),
    };
    return sole.kind === "quorum" ? reason : { ...reason, field: sole.path };
}

function explainItem({ access: { site } }: SiteServers, host: string, item: WorkItem): Reason {
    const { kind, name, text, causes: [cause] = [] } = item;
    const saved = listDataSets(site).find(({ source }) => source.kind === "volumes" && source.app === name)?.name;
    const restore = saved && `\`pulumi-mesos restore --data ${saved} --replace ${saved}@${host}\` moves its volumes`;
    return {
        code: "stopped",
        text: `The ${kind} ${name}: ${text}.`,
        fix: cause?.fix ?? restore ?? `ask \`why ${name}\``,
    };
}

export async function addStoppedWork(servers: SiteServers, answer: Answer): Promise<Answer> {
    if (answer.state !== "wrong") return answer;
    const { name: host } = answer;
    const { site, plan } = servers.access;
    // With only its agent or a service down, the host is better repaired than left.
    const isLost = answer.reasons.some(({ code }) => code === "host");
    const sole = isLost ? listSoleHosts(site, plan).filter((one) => one.host === host) : [];
    const isAgent = servers.agents.has(host);
    const items = (isAgent ? (await readDefinedWork(servers)).declared : []).filter(
        ({ name, lostOn = [] }) =>
            (lostOn.includes(host) || (isLost && lostOn.includes(""))) && !sole.some(({ data }) => data?.app === name),
    );
    const reasons = [...sole.map(explainSoleHost), ...items.map((item) => explainItem(servers, host, item))];
    return { ...answer, reasons: [...answer.reasons, ...reasons] };
}
