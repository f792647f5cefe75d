/** Masters that were deployed to begin a new registry whenever they have none. */
import { readDeployedFiles } from "../deployed/resources";
import { masterPaths } from "../plan/paths";
import type { Finder } from "./changedDefault";

export const findAutoInitialize: Finder = ({ site, resources }) => {
    const isDeployed = readDeployedFiles(resources, masterPaths.env).some((text) =>
        /^MESOS_LOG_AUTO_INITIALIZE=true$/m.test(text),
    );
    if (!isDeployed || site.masters.members === undefined) return [];
    const risk = "masters that lose their data form an empty cluster";
    return [{ path: ["masters", "logAutoInitialize"], keep: true, safe: false, risk }];
};
