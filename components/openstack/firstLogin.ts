/** How a new machine gets the keys for its first login. A key pair in Nova belongs to one user, so declared keys go through cloud-init. */
import * as pulumi from "@pulumi/pulumi";
import { readSourceFile } from "../../common/source/sourceFile";
import { parsePublicKeys, PUBLIC_KEY_FORM } from "../../site/plan/publicKeys";
import type { InstancePlan, OpenStackPlan } from "../../site/plan/types";

/**
 * @returns the declared keys, by the name of the key pair
 * @throws {pulumi.RunError} for a file with anything else in it, such as a private key
 */
export function readPublicKeys({ keyPairs }: OpenStackPlan): ReadonlyMap<string, readonly string[]> {
    const all = new Map<string, readonly string[]>();
    for (const { name, publicKey, publicKeyFile = "" } of keyPairs) {
        const keys = parsePublicKeys(publicKey ?? readSourceFile(publicKeyFile));
        if (keys === undefined)
            throw new pulumi.RunError(
                `openstack.keyPairs.${name}.publicKeyFile: ${publicKeyFile} is not a public key; nothing was changed\n  allowed: ${PUBLIC_KEY_FORM}\n  fix: name the file that ends in .pub`,
            );
        all.set(name, keys);
    }
    return all;
}

/** All other configuration comes later, over SSH. @param keys undefined for a key pair in Nova */
export function loginArgs(
    { keyPair, connection }: InstancePlan,
    keys: readonly string[] | undefined,
): { readonly keyPair?: string; readonly userData?: string } {
    const lines = (connection.user ?? "root") === "root" ? ["disable_root: false", "ssh_pwauth: false"] : [];
    if (keys !== undefined) lines.push(`ssh_authorized_keys: ${JSON.stringify(keys)}`);
    return {
        keyPair: keys === undefined ? keyPair : undefined,
        userData: lines.length === 0 ? undefined : `#cloud-config\n${lines.join("\n")}\n`,
    };
}
