/** All that an administrator of the model site knows. */
import { readGeneratedSecrets } from "../secrets";
import type { StateResource } from "../stack";
import { hostOf, mesos } from "./modelStack";
import { onHost } from "./surroundings";

/** @param given by the stack's configuration. @returns these, the generated secrets and keys, and the jobs' grid proxy, by name */
export async function readHeldSecrets(given: Readonly<Record<string, string>>): Promise<Record<string, string>> {
    const { deployment } = JSON.parse(await mesos("stack export --show-secrets")) as {
        deployment: { resources: StateResource[] };
    };
    const generated = Object.entries(readGeneratedSecrets(deployment.resources));
    const proxy = await onHost(
        hostOf("productions.minimum-bias"),
        "sed -n '/BEGIN.*PRIVATE/,/END/p' /etc/grid-security/proxy.pem",
    );
    // A certificate and the name of a key open nothing.
    const secret = Object.entries(given).filter(([name]) => !/certificate$|-access-key/.test(name));
    return Object.fromEntries([...secret, ...generated, ["grid-proxy", proxy]]) as Record<string, string>;
}
