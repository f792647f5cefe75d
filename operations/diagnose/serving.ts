/** Why clients do not reach an app that runs. */
import type { LiveApp } from "../../clients/marathon/answers";
import { listGroups } from "../../definitions/balancer/labels";
import { readLabelledApp } from "../../definitions/balancer/ports";
import { adviseOn, explainSilence, findUnserved } from "../../clients/marathon/serving";
import type { SiteServers } from "../observe/servers";
import type { Reason } from "./answer";

export async function explainUnserved(servers: SiteServers, { id, definition, instances }: LiveApp): Promise<Reason[]> {
    if (listGroups(readLabelledApp(definition)).length === 0 || instances === 0) return [];
    const answers = await servers.snapshot.askBalancers(id);
    const silence = explainSilence(answers);
    if (silence !== undefined)
        return [{ code: "unserved", text: `No load balancer answers: ${silence}.`, fix: "ask `status` about them" }];
    return (findUnserved(answers).get(id) ?? []).map(({ obstacle, text }) => ({
        code: "unserved",
        text: `It is ${text}.`,
        fix: adviseOn(obstacle),
    }));
}
