import * as pulumi from "@pulumi/pulumi";
import { formatCommand } from "../../common/commandText";
import { Certificate, CertificateAuthority } from "../../provider/sdk";
import {
    type AdoptedCertificates,
    adoptedCertificatesKey,
    authoritiesValue,
    certificateValue,
    formerAuthoritiesKey,
    privateKeySecret,
} from "../../site/plan/certificates";
import type { CertificatesPlan } from "../../site/plan/types";
import { findSiteKey, readStackValue } from "./stackConfig";
import type { IHost } from "./host";
import { protectIf } from "./protection";
import { findScope, scopedName } from "./scope";
import { hostConnection } from "./serviceHost";

/** The certificates that `adopt` has read from the hosts, by server. They decide which resources the program registers. */
export function readAdoptedCertificates(site: string | undefined): AdoptedCertificates {
    return JSON.parse(readStackValue(findSiteKey(site, adoptedCertificatesKey)) ?? "{}") as AdoptedCertificates;
}

/** The site's own certificate authority, and the certificate of each server on each host. */
export class SiteCertificates extends pulumi.ComponentResource {
    /** Certificates and keys, by the names in the marks of files. */
    public readonly values: ReadonlyMap<string, pulumi.Output<string>>;
    /** Certificates of all authorities that clients must trust now, PEM. */
    public readonly trusted: pulumi.Output<string>;

    /** @param laggingHosts have missed the last step in the renewal of the authority */
    public constructor(
        name: string,
        plan: CertificatesPlan,
        laggingHosts: readonly string[],
        hosts: ReadonlyMap<string, IHost>,
        opts?: pulumi.ComponentResourceOptions,
    ) {
        super("pulumi-mesos:shared:SiteCertificates", name, {}, opts);
        const { protect, ...authorityArgs } = plan.authority;
        const paused = laggingHosts.length > 0 || undefined;
        if (paused) warnOfPause(laggingHosts);
        const authority = new CertificateAuthority(
            scopedName(this, "authority"),
            { ...authorityArgs, paused },
            {
                parent: this,
                protect: protectIf(protect),
            },
        );
        const site = findScope(this)?.name;
        const adoptedKey = findSiteKey(site, adoptedCertificatesKey);
        // Of an authority that was lost with the state.
        const former = readStackValue(findSiteKey(site, formerAuthoritiesKey));
        this.trusted = former === undefined ? authority.trusted : pulumi.interpolate`${authority.trusted}${former}`;

        const { certificate, key } = authority;
        const signingArgs = { organisation: authorityArgs.organisation, authority: { certificate, key } };
        const adopted = readAdoptedCertificates(site);
        const values = new Map([[authoritiesValue, this.trusted]]);
        for (const { name: server, namedHost: host, ...args } of plan.servers) {
            const namedHost = host && { ...host, connection: hostConnection(host, { hosts }) };
            const existing = adopted[server];
            const signed =
                existing === undefined
                    ? new Certificate(
                          scopedName(this, server),
                          { ...args, namedHost, ...signingArgs },
                          { parent: this },
                      )
                    : { certificate: pulumi.output(existing.certificate), key: pulumi.secret(existing.key) };
            values.set(certificateValue(server), signed.certificate);
            values.set(privateKeySecret(server), signed.key);
        }
        this.values = values;
        warnOfAdoptedCertificates(
            plan.servers.filter(({ name: server }) => adopted[server] !== undefined).length,
            adoptedKey,
        );
        this.registerOutputs({});
    }
}

function warnOfPause(hosts: readonly string[]): void {
    void pulumi.log.warn(
        `the renewal of the certificate authority waits for ${hosts.join(", ")}, which missed the previous step\n  fix: run up until every host has caught up, then once more; mark hosts that stay down with \`offline\``,
    );
}

function warnOfAdoptedCertificates(count: number, key: string): void {
    if (count === 0) return;
    const subject = count === 1 ? "1 certificate is" : `${count} certificates are`;
    void pulumi.log.warn(
        `${subject} signed by the authority that was lost with Pulumi's state, and cannot be renewed\n  fix: after this run, ${formatCommand("config rm")} ${key}, then ${formatCommand("up")} (docs/runbooks/secrets.md#adopted)`,
    );
}
