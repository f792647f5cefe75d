/** `init --cloud`: logs in with an entry of clouds.yaml, or with the variables of an openrc file. */
import { statSync } from "node:fs";
import { CloudApi } from "../../clients/openstack/api";
import { currentEnvironment, readCloudsFile } from "../../clients/openstack/cloudFiles";
import { type CloudRef, readCloudSettings } from "../../clients/openstack/credentials";
import { UsageError } from "../../common/errors";

/** What openstacksdk calls the cloud that the variables `OS_*` describe. */
const VARIABLES = "envvars";

/** @returns also the entry for `openstack.projects` */
export async function logIn(cloud: string, folder: string): Promise<{ api: CloudApi; project: CloudRef }> {
    const environment = { ...currentEnvironment(), cwd: folder };
    const authUrl = environment.env["OS_AUTH_URL"] || undefined;
    const { clouds } = readCloudsFile(environment);
    const isListed = cloud in clouds;
    const isFile = statSync(cloud, { throwIfNoEntry: false })?.isFile() === true;
    if (!isListed && (isFile || (cloud === VARIABLES && authUrl === undefined)))
        throw new UsageError(
            `--cloud is "${cloud}": to use an openrc file, run \`source ${isFile ? cloud : "FILE"}\`, then give --cloud ${VARIABLES}`,
        );
    const usesVariables =
        !isListed && authUrl !== undefined && (cloud === VARIABLES || Object.keys(clouds).length === 0);
    const api = new CloudApi(readCloudSettings(usesVariables ? { authUrl } : { cloud }, environment));
    const region = await api.getRegion();
    return { api, project: usesVariables ? { authUrl, region } : { cloud, region } };
}
