/** The model site's releases, as its users get them. */
import type { PublishedRun } from "../../../../clients/releases/types";
import { findRun, hostOf, until } from "./modelStack";
import { DOMAIN, MODEL_HOSTS } from "./overlay";
import { onHost } from "./surroundings";

const RELEASES = `/cvmfs/sw.${DOMAIN}/el9-x86_64/Releases/tagged.slc9`;

export const listRpms = (): Promise<string> =>
    onHost(hostOf("builds.deliveries.public"), "find /var/lib/mesos-delivery/public -name '*.rpm'");
export const loadLatest = async (host: string): Promise<string> =>
    (await onHost(host, `. ${RELEASES}/latest/env.sh; echo $O2_VERSION`)).trim();

/** In the store, on an agent, and as an RPM. */
export const awaitLatest = (tag: string): Promise<PublishedRun> =>
    until(`${tag} is the latest release`, async () => {
        const run = await findRun(tag);
        expect(run).toMatchObject({ isLatest: true, verdicts: { physics: { state: "passed" } } });
        expect(await loadLatest(MODEL_HOSTS.alirelval)).toBe(tag);
        expect(await listRpms()).toContain(run.run);
        return run;
    });
