/**
 * The fields of `firewall` that were in `openstack.security`. The records of programs' sites in states and backups still have them
 * there, as has the stack file from which an old backup is restored.
 */
import * as z from "zod";
import { type Issue, makeIssue } from "../../common/issue";
import { type JsonObject, omitKeys } from "../../common/json";

const MOVED_FIELDS = ["admins", "clients", "webClients", "hostNetworks", "ports"];

const declarationSchema = z.looseObject({
    openstack: z.looseObject({ security: z.record(z.string(), z.unknown()) }),
    firewall: z.looseObject({}).optional(),
});

/** A field that is in both places stays, and is refused as unknown. */
function findMoved(declaration: unknown) {
    const site = declarationSchema.safeParse(declaration).data;
    const { security = {} } = site?.openstack ?? {};
    const fields = MOVED_FIELDS.filter((field) => field in security && !(field in (site?.firewall ?? {})));
    return { site, security, fields };
}

export function moveNetworks(declaration: unknown): unknown {
    const { site, security, fields } = findMoved(declaration);
    if (site === undefined || fields.length === 0) return declaration;
    return {
        ...site,
        openstack: { ...site.openstack, security: omitKeys(security as JsonObject, ...fields) },
        firewall: { ...site.firewall, ...Object.fromEntries(fields.map((field) => [field, security[field]])) },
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
