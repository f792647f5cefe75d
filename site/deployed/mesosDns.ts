/** Mesos-DNS exits after 30 s without a leader in ZooKeeper. New servers are told not to; deployed ones are not restarted for that. */
import { type Issue, makeIssue } from "../../common/issue";
import { findMesosDnsSetting } from "../plan/mesosDns";
import type { SiteConfig } from "../schema";
import type { KeptDefaults } from "./keptDefaults";

const SETTING = "zkDetectionTimeout";
const PATH = `discovery.mesosDns.settings.${SETTING}`;

/** @param warnings gets one if the earlier default is kept */
export function chooseMesosDnsDefaults(site: SiteConfig, kept: KeptDefaults, warnings: Issue[]): SiteConfig {
    const { discovery } = site;
    if (discovery?.mesosDns === undefined) return site;
    const { mesosDns } = discovery;
    if (findMesosDnsSetting(mesosDns.settings, SETTING) !== undefined) return site;
    if (kept.keeps(PATH)) {
        const message = "is not set, so the deployed Mesos-DNS still exits after 30 s without ZooKeeper";
        const fix = `write \`${SETTING}: 0\`, which restarts the name servers`;
        warnings.push(makeIssue("DEFAULT_KEPT", PATH, message, { fix }));
        return site;
    }
    const settings = { ...mesosDns.settings, [SETTING]: 0 };
    return { ...site, discovery: { ...discovery, mesosDns: { ...mesosDns, settings } } };
}
