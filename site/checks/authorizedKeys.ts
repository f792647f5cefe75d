/** `ssh.authorizedKeys` and `ssh.revokedKeys`. No message shows a value: it may be a private key. */
import { formatPath } from "../fieldPath";
import { isWholeKey, parsePublicKeys, stripComments } from "../plan/publicKeys";
import type { CheckInput, Report } from "./report";

function checkForms(field: string, entries: Readonly<Record<string, string>>, report: Report): void {
    for (const [name, text] of Object.entries(entries)) {
        const keys = parsePublicKeys(text);
        if (keys?.length !== 1 || !keys.every(isWholeKey))
            report.addError("PUBLIC_KEY", formatPath(["ssh", field, name]), "is not one whole public key", {
                allowed: 'one line such as "ssh-ed25519 AAAAC3Nza…"',
                fix: "copy the text of the file that ends in .pub, and give each key a name of its own",
            });
    }
}

function checkRevokedKeys({ site }: CheckInput, report: Report): void {
    const { authorizedKeys, revokedKeys } = site.ssh;
    if (revokedKeys === undefined) return;
    checkForms("revokedKeys", revokedKeys, report);
    if (authorizedKeys === undefined)
        report.addError("PUBLIC_KEY", "ssh.revokedKeys", "has no effect, because the site does not manage keys", {
            fix: "set ssh.authorizedKeys to the keys that should keep access",
        });
    const admitted = Object.entries(stripComments(authorizedKeys ?? {}));
    for (const [name, key] of Object.entries(stripComments(revokedKeys))) {
        const [owner] = admitted.find(([, other]) => other === key && key !== "") ?? [];
        if (owner !== undefined)
            report.addError(
                "KEY_TWICE",
                formatPath(["ssh", "revokedKeys", name]),
                `is also authorized, as the key of ${owner}`,
                {
                    fix: `remove ${formatPath(["ssh", "authorizedKeys", owner])}`,
                },
            );
    }
}

export function checkAuthorizedKeys(input: CheckInput, report: Report): void {
    const { site } = input;
    const { authorizedKeys } = site.ssh;
    checkRevokedKeys(input, report);
    if (authorizedKeys === undefined) return;
    if (Object.keys(authorizedKeys).length === 0)
        report.addError("PUBLIC_KEY", "ssh.authorizedKeys", "has no key", {
            fix: "add your own public key, or remove the field",
        });
    checkForms("authorizedKeys", authorizedKeys, report);
    for (const [name, { publicKey, publicKeyFile }] of Object.entries(site.openstack?.keyPairs ?? {}))
        if (publicKey !== undefined || publicKeyFile !== undefined)
            report.addError(
                "KEY_TWICE",
                formatPath(["openstack", "keyPairs", name]),
                "has keys of its own, but login keys are managed in ssh.authorizedKeys",
                {
                    fix: "move its keys to ssh.authorizedKeys, and remove the key pair; this does not replace any machine",
                },
            );
}
