/** Secrets of the stack that masters and agents are given: `${secret:NAME}` in `flags`, and the logins of registries. */
import { findReferences, replaceReferences } from "../../definitions/references";
import type { PoolConfig, SiteConfig } from "../schema";
import { type Flags, jsonFile } from "./files";
import { agentPaths } from "./paths";
import { secretMark, secretsIn } from "./secrets";
import type { ManagedFile, SecretPlan } from "./types";

function markSecrets(value: Flags[string]): string {
    return replaceReferences(String(value), false, ({ kind, name, escapes, text }) =>
        kind === "secret" ? secretMark(name, escapes) : text,
    );
}

export const hasSecretReference = (value: Flags[string]): boolean =>
    findReferences(String(value), false).some(({ kind }) => kind === "secret");

export const plainFlags = (flags: Flags): Flags =>
    Object.fromEntries(Object.entries(flags).filter(([, value]) => !hasSecretReference(value)));

/** The other flags, with marks in place of the references. */
export const secretFlags = (flags: Flags): Flags =>
    Object.fromEntries(
        Object.entries(flags)
            .filter(([, value]) => hasSecretReference(value))
            .map(([name, value]) => [name, markSecrets(value)]),
    );

/** Docker's client looks for the login of Docker Hub under this key. Mesos accepts any that contains `docker.io`. */
const authKey = (registry: string): string => (registry === "docker.io" ? "https://index.docker.io/v1/" : registry);

/** The file for the flag `docker_config`, which both containerizers read. */
export function registryFiles({ registries }: PoolConfig): Record<string, ManagedFile> {
    const auths = Object.entries(registries).map(
        ([registry, { loginSecret }]) => [authKey(registry), { auth: secretMark(loginSecret, ["base64"]) }] as const,
    );
    return auths.length === 0 ? {} : { [agentPaths.registries]: jsonFile({ auths: Object.fromEntries(auths) }) };
}

export function mesosGivenSecrets({ masters, pools, marathon, metronome }: SiteConfig): SecretPlan[] {
    const ofFlags = [masters, ...Object.values(pools)].flatMap(({ flags }) =>
        secretsIn(Object.values(secretFlags(flags)).join("\n")),
    );
    const logins = Object.values(pools).flatMap(({ registries }) => Object.values(registries));
    for (const loginSecret of [marathon?.image?.loginSecret, metronome?.image?.loginSecret])
        if (loginSecret !== undefined) logins.push({ loginSecret });
    return [
        ...ofFlags.map((name): SecretPlan => ({ name, length: 0, given: true, format: "line" })),
        ...logins.map(({ loginSecret: name }): SecretPlan => ({ name, length: 0, given: true, format: "login" })),
    ];
}
