/**
 * The fields of `firewall` that were in `openstack.security`. The records of programs' sites in states and backups still have them
 * there, as has the stack file from which an old backup is restored.
 */
import { type Issue, makeIssue } from "../../common/issue";
import { asObject, omitKeys } from "../../common/json";

const MOVED_FIELDS = ["admins", "clients", "webClients", "hostNetworks", "ports"];

/** A field that is in both places stays, and is refused as unknown. */
function findMoved(declaration: unknown) {
    const site = asObject(declaration);
    const [openstack, firewall] = [asObject(site["openstack"]), asObject(site["firewall"])];
    const security = asObject(openstack["security"]);
    const fields = MOVED_FIELDS.filter((field) => field in security && !(field in firewall));
    return { site, openstack, security, firewall, fields };
}

export function moveNetworks(declaration: unknown): unknown {
    const { site, openstack, security, firewall, fields } = findMoved(declaration);
    if (fields.length === 0) return declaration;
    return {
        ...site,
        openstack: { ...openstack, security: omitKeys(security, ...fields) },
        firewall: { ...firewall, ...Object.fromEntries(fields.map((field) => [field, security[field]])) },
    };
}

/** @returns one warning at most */
export function describeMoves(declaration: unknown): Issue[] {
    const { fields } = findMoved(declaration);
    if (fields.length === 0) return [];
    const message = "has fields that now belong to `firewall`, because they also apply to bare metal";
    const fix = `move ${fields.join(", ")} unchanged to the section \`firewall\`, beside \`openstack\``;
    return [makeIssue("KEY_MOVED", "openstack.security", message, { fix })];
}
