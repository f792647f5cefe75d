/** The inputs of an agent's HostConfig without a run of the engine. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { parseProgramMark } from "../../../common/programMark";
import { type HostConfigInputs, parseHostConfig } from "../../../provider/host/config";
import { decodeProperties } from "../../../provider/wire";
import { fillSecrets, secretsIn } from "../../../site";
import { valuesIn } from "../../../site/plan/secrets";
import { planOf, type Tree } from "../../unit/site/sites";
import { ROOT } from "./places";

/**
 * Plans the first agent of a site.
 * @param deployed from the state; it supplies the connection, the generated secrets and the certificates
 */
export function planAgent(site: Tree, deployed: HostConfigInputs): HostConfigInputs {
    const spec = planOf(site).pools[0]?.agents[0];
    if (spec === undefined) throw new Error("the site has no agent");
    const fill = (path: string, content: string): string => {
        // Under Jest, the provider does not read the package's programs.
        const program = parseProgramMark(content);
        if (program !== undefined) return readFileSync(join(ROOT, program.path), "utf8");
        if (secretsIn(content).length + valuesIn(content).length === 0) return content;
        return deployed.files[path]?.content ?? fillSecrets(content, { login: "site:word-of-the-registry" });
    };
    const files = Object.entries(spec.files).map(
        ([path, file]) => [path, { ...file, secrets: undefined, content: fill(path, file.content) }] as const,
    );
    const inputs = {
        ...deployed,
        ...spec,
        protect: undefined,
        connection: deployed.connection,
        files: Object.fromEntries(files),
    };
    return parseHostConfig(decodeProperties(inputs).value);
}
