/** `ssh.authorizedKeys`. No message shows a value: it may be a private key. */
import { formatPath } from "../fieldPath";
import { isWholeKey, parsePublicKeys } from "../plan/publicKeys";
import type { CheckInput, Report } from "./report";

export function checkAuthorizedKeys({ site }: CheckInput, report: Report): void {
    const { authorizedKeys } = site.ssh;
    if (authorizedKeys === undefined) return;
    if (Object.keys(authorizedKeys).length === 0)
        report.addError("PUBLIC_KEY", "ssh.authorizedKeys", "has no key", {
            fix: "add your own public key, or remove the field",
        });
    for (const [name, text] of Object.entries(authorizedKeys)) {
        const keys = parsePublicKeys(text);
        if (keys?.length !== 1 || !keys.every(isWholeKey))
            report.addError("PUBLIC_KEY", formatPath(["ssh", "authorizedKeys", name]), "is not one whole public key", {
                allowed: 'one line such as "ssh-ed25519 AAAAC3Nza…"',
                fix: "copy the text of the file that ends in .pub, and give each key a name of its own",
            });
    }
    for (const [name, { publicKey, publicKeyFile }] of Object.entries(site.openstack?.keyPairs ?? {}))
        if (publicKey !== undefined || publicKeyFile !== undefined)
            report.addError(
                "KEY_TWICE",
                formatPath(["openstack", "keyPairs", name]),
                "has keys, but ssh.authorizedKeys says who may log in",
                {
                    fix: "move its keys to ssh.authorizedKeys, and remove the key pair; no machine is replaced for that",
                },
            );
}
