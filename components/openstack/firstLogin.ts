/** What cloud-init does on a new machine. A key pair in Nova belongs to one user, so declared keys go through cloud-init. */
import { createHash } from "node:crypto";
import * as pulumi from "@pulumi/pulumi";
import { resolveLocalPath } from "../../clients/localPath";
import type { RecordedResource } from "../../clients/pulumiState";
import { readSourceFile } from "../../common/source/sourceFile";
import { INSTANCES } from "../../site/deployed/resources";
import { parsePublicKeys, PUBLIC_KEY_FORM } from "../../site/plan/publicKeys";
import type { InstancePlan, OpenStackPlan } from "../../site/plan/types";
import { findProjectRoot } from "../shared/projectRoot";

/**
 * @returns the declared keys, by the name of the key pair
 * @throws {pulumi.RunError} for a file with anything else in it, such as a private key
 */
export function readPublicKeys({ keyPairs }: OpenStackPlan): ReadonlyMap<string, readonly string[]> {
    const all = new Map<string, readonly string[]>();
    for (const { name, publicKey, publicKeyFile = "" } of keyPairs) {
        const keys = parsePublicKeys(publicKey ?? readSourceFile(resolveLocalPath(publicKeyFile, findProjectRoot())));
        if (keys === undefined)
            throw new pulumi.RunError(
                `openstack.keyPairs.${name}.publicKeyFile: ${publicKeyFile} is not a public key; nothing was changed\n  allowed: ${PUBLIC_KEY_FORM}\n  fix: name the file that ends in .pub`,
            );
        all.set(name, keys);
    }
    return all;
}

/** A MIME archive. cloud-init tells the kind of each part by its first line. The login stays plain text, for host_keys.py. */
function joinParts(declared: string, login: string): string {
    const part = '--pulumi-mesos\nContent-Type: text/plain; charset="utf-8"';
    return [
        'Content-Type: multipart/mixed; boundary="pulumi-mesos"\nMIME-Version: 1.0\n',
        `${part}\nContent-Transfer-Encoding: base64\n\n${Buffer.from(declared).toString("base64")}`,
        `${part}\n\n${login.replace(/[^ -~\n]/g, "?")}`,
        "--pulumi-mesos--\n",
    ].join("\n");
}

/**
 * All other configuration comes later, over SSH.
 * @param keys undefined for a key pair in Nova, whose owner may not be the one who deploys
 */
export function loginArgs(
    { keyPair, connection, configDrive, userData }: InstancePlan,
    keys: readonly string[] | undefined,
    teamKeys?: readonly string[],
): { readonly keyPair?: string; readonly userData?: string; readonly configDrive?: boolean } {
    const lines = (connection.user ?? "root") === "root" ? ["disable_root: false", "ssh_pwauth: false"] : [];
    const given = keys ?? teamKeys;
    if (given !== undefined) lines.push(`ssh_authorized_keys: ${JSON.stringify(given)}`);
    const login = `#cloud-config\n${lines.join("\n")}\n`;
    const args = { keyPair: keys === undefined ? keyPair : undefined, configDrive };
    if (lines.length === 0) return { ...args, userData };
    return { ...args, userData: userData === undefined ? login : joinParts(userData, login) };
}

const BOOT_MARK = "pulumi-mesos-boot";

/** For the instance's metadata: a digest of the settings that only a first boot uses. */
export function markFirstBoot({ configDrive, userData }: InstancePlan): Record<string, string> {
    if (configDrive === undefined && userData === undefined) return {};
    return {
        [BOOT_MARK]: createHash("sha256")
            .update(JSON.stringify([configDrive, userData]))
            .digest("hex")
            .slice(0, 16),
    };
}

/** @param keys of its key pair @returns a warning for each declared setting that an existing instance lacks */
export function listMissedSettings(
    plan: InstancePlan,
    keys: readonly string[] | undefined,
    recorded: RecordedResource,
): string[] {
    const { metadata = {}, userData = "" } = INSTANCES.read(recorded) ?? {};
    const warnings: string[] = [];
    if (metadata[BOOT_MARK] !== markFirstBoot(plan)[BOOT_MARK])
        warnings.push(
            `the changed \`userData\` or \`configDrive\` applies only to new machines\n  fix: to replace the existing machines, raise the \`generation\` of the image ${plan.image}`,
        );
    const given = /^ssh_authorized_keys: .*/m.exec(userData)?.[0];
    const listBodies = (text: string): string => (text.match(/AAAA[\w+/=]+/g) ?? []).sort().join();
    if (
        plan.keyPair !== "" &&
        keys !== undefined &&
        given !== undefined &&
        listBodies(given) !== listBodies(keys.join())
    )
        warnings.push(
            `the changed keys of openstack.keyPairs.${plan.keyPair} apply only to new machines\n  fix: move them to ssh.authorizedKeys, which up maintains on every host`,
        );
    return warnings;
}
