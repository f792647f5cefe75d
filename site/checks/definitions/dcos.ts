/** Definitions that come from DC/OS may rely on its services. Marathon accepts them, and the tasks fail later. */
import { type DeclaredWork, type DefinitionReport, listTexts } from "./work";

const REACH_OTHERWISE = "reach the app through the load balancer, or by the name that `discovery` gives it";

export function checkDcosFeatures({ site, items, jobs }: DeclaredWork, report: DefinitionReport): void {
    // Such masters may be those of DC/OS.
    if (site.masters.existing !== undefined) return;
    for (const { path, text } of [...items, ...jobs].flatMap(({ definition, source }) =>
        listTexts(definition, source),
    )) {
        const warn = (what: string, fix: string): void =>
            report.warn("DCOS_ONLY", path, `only DC/OS provides ${what}`, { fix });
        if (/\)\/labels\/VIP_\d+$/.test(path)) warn("the virtual address of this label", REACH_OTHERWISE);
        // The text is not quoted: it may be a URL with a password.
        else if (text.includes(".thisdcos.directory")) warn("the names under thisdcos.directory", REACH_OTHERWISE);
        else if (/\/networks\(\d+\)\/name$/.test(path) && /^dcos6?$/.test(text))
            warn(`the network ${text}`, 'use the mode "container/bridge", or a network that the agents have');
    }
}
