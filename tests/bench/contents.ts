/** The secrets, certificates and programs that the engine puts into a plan's files, for the tools that deploy without the engine. */
import { randomBytes } from "node:crypto";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { makeAuthority, makeCertificate } from "../../clients/x509/issue";
import { parseProgramMark } from "../../common/programMark";
import { fillSecrets } from "../../site/plan/secrets";

type Values = Record<string, string>;

interface Needs {
    readonly secrets: readonly { name: string; length: number }[];
    readonly certificates: {
        readonly authority: { organisation: string; days: number };
        readonly servers: readonly { name: string; names: string[]; days: number }[];
    };
}

export async function makeValues({ secrets, certificates }: Needs): Promise<Values> {
    const { organisation } = certificates.authority;
    const authority = await makeAuthority({ ...certificates.authority, name: "authority" }, Date.now());
    const values: Values = { authorities: authority.certificate };
    for (const { name, length } of secrets) values[name] = randomBytes(length).toString("hex").slice(0, length);
    for (const server of certificates.servers) {
        const { key, certificate } = await makeCertificate({ ...server, organisation }, authority, Date.now());
        values[`key-${server.name}`] = key;
        values[`certificate-${server.name}`] = certificate;
    }
    return values;
}

export function fillContent(content: string, values: Values, projectDir: string): string {
    const program = parseProgramMark(content);
    return program === undefined ? fillSecrets(content, values) : readFileSync(join(projectDir, program.path), "utf8");
}
