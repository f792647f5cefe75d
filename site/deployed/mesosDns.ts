/** Mesos-DNS exits after 30 s without a leader in ZooKeeper. New servers are told not to; deployed ones are not restarted for that. */
import { type Issue, makeIssue } from "../../common/issue";
import { asObject, asString } from "../../common/json";
import { findMesosDnsSetting, mesosDnsConfigPath } from "../plan/mesosDns";
import type { SiteConfig } from "../schema";
import type { ReadResources } from "./state";

const SETTING = "zkDetectionTimeout";

function isDeployedWithout(readResources: ReadResources): boolean {
    const configs = (readResources() ?? [])
        .map(({ inputs = {} }) => asString(asObject(asObject(inputs["files"])[mesosDnsConfigPath])["content"]))
        .filter((text) => text !== "");
    return configs.length > 0 && !configs.some((text) => text.toLowerCase().includes(SETTING.toLowerCase()));
}

/** @param warnings gets one if the deployed value is kept */
export function chooseMesosDnsDefaults(site: SiteConfig, readResources: ReadResources, warnings: Issue[]): SiteConfig {
    const { discovery } = site;
    if (discovery?.mesosDns === undefined) return site;
    const { mesosDns } = discovery;
    if (findMesosDnsSetting(mesosDns.settings, SETTING) !== undefined) return site;
    if (isDeployedWithout(readResources)) {
        const message = "is not set, so the deployed Mesos-DNS still exits after 30 s without ZooKeeper";
        const fix = `write \`${SETTING}: 0\`, which restarts the name servers`;
        warnings.push(makeIssue("DEFAULT_KEPT", `discovery.mesosDns.settings.${SETTING}`, message, { fix }));
        return site;
    }
    const settings = { ...mesosDns.settings, [SETTING]: 0 };
    return { ...site, discovery: { ...discovery, mesosDns: { ...mesosDns, settings } } };
}
