import { existsSync, mkdtempSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { HOSTS, lab, listExtraHosts } from "./hosts";
import { COPY_VARIABLE, copyCheckout, ensureBundle, IS_OWN_LAB, LAB } from "./places";
import { healthy } from "./site";
import { declare, upConsenting, upWith } from "./stack";
import { tell } from "./steps";

/** A user's lab may have examples, further hosts, or hosts that are off. */
async function makeBare(): Promise<void> {
    await lab("up", String(HOSTS.length));
    await upConsenting("--refresh");
    await healthy();
    for (const host of listExtraHosts()) await lab("remove", host);
}

/** Once, before the first test: a bundle, the copy of the checkout that all tests work with, and the bare site. */
export default async function globalSetup(): Promise<void> {
    const missing = HOSTS.filter((host) => !existsSync(join(LAB, "hosts", host)));
    if (missing.length > 0) {
        throw new Error(`the lab has no ${missing.join(", ")}: bring it up first (npm run lab -- --bare)`);
    }
    await ensureBundle();
    const copy = (process.env[COPY_VARIABLE] ??= mkdtempSync(join(tmpdir(), "pulumi-mesos-e2e-")));
    copyCheckout(copy);
    tell(`works in ${copy}, on the lab's hosts`);
    declare();
    // The lab was deployed from another folder, so the copy's first `up` needs a consent.
    if (IS_OWN_LAB) await upWith({ env: { PULUMI_MESOS_CONFIRM: "lab:rollback:checkout" } }, "--expect-no-changes");
    else await makeBare();
}
