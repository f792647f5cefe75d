/** Looking for secrets where they must not be, in every form in which they might stand there. */
import { nameInSite } from "./program";
import { exportState, type StateResource } from "./stack";

/** The three ways in which a text can stand in the middle of something in base64; the parts that its neighbours decide are cut. */
export function base64Forms(text: string): string[] {
    return [0, 1, 2].map((offset) => {
        const encoded = Buffer.from(`${"x".repeat(offset)}${text}`)
            .toString("base64")
            .replace(/=+$/, "");
        const start = Math.ceil((offset * 8) / 6);
        const end = Math.floor(((offset + text.length) * 8) / 6);
        return encoded.slice(start, end);
    });
}

/** Every secret of the stack, by name. */
export async function allSecrets(): Promise<Record<string, string>> {
    const { resources } = await exportState("--show-secrets");
    return readGeneratedSecrets(resources.filter(({ type }) => type === "mesos:index:GeneratedSecret"));
}

const SECRET_OUTPUTS: Readonly<Record<string, string>> = {
    "mesos:index:GeneratedSecret": "value",
    "mesos:index:Certificate": "key",
    "mesos:index:CertificateAuthority": "key",
};

/** @param resources exported with their secrets. @returns the generated passwords and private keys, by name */
export function readGeneratedSecrets(resources: readonly StateResource[]): Record<string, string> {
    const entries = resources.flatMap(({ urn, type, outputs }) => {
        const secret = outputs?.[SECRET_OUTPUTS[type] ?? ""] as { plaintext: string } | undefined;
        return secret === undefined ? [] : [[nameInSite(urn), JSON.parse(secret.plaintext) as string] as const];
    });
    return Object.fromEntries(entries);
}

/** All forms of all secrets, one a line: what `grep -F -f` takes. */
export function patterns(secrets: Readonly<Record<string, string>>): string {
    return Object.values(secrets)
        .flatMap((secret) => [secret, ...base64Forms(secret)])
        .join("\n");
}

/** Names of the secrets that stand in a text. */
export function secretsIn(text: string, secrets: Readonly<Record<string, string>>): string[] {
    return Object.entries(secrets)
        .filter(([, secret]) => [secret, ...base64Forms(secret)].some((form) => text.includes(form)))
        .map(([name]) => name);
}

export const listChangedSecrets = (
    before: Readonly<Record<string, string>>,
    now: Readonly<Record<string, string>>,
): string[] =>
    Object.keys(now)
        .filter((name) => now[name] !== before[name])
        .sort();
