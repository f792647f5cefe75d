/** Who may read and use the model site's pages. */
import type { Model } from "../../e2e/support/model/model";
import { findRun, mesos, until } from "../../e2e/support/model/modelStack";
import { MODEL_HOSTS, PAGES_DOMAIN } from "../../e2e/support/model/overlay";
import { Person } from "../../e2e/support/model/person";
import { listRpms, loadLatest } from "../../e2e/support/model/releases";
import { onHost } from "../../e2e/support/model/surroundings";
import { pause } from "../../e2e/support/steps";

export const PRODUCTION = "production-minimum-bias";
const { alibuild: BUILDER, alicvmfs: STRATUM0 } = MODEL_HOSTS;
/** The default of `pages.login.sessionSec`, which docs/logins.md states. */
const SESSION_SEC = 300;

/** Takes as long as a session lasts, so other tests run meanwhile. */
export const expectRefusalAfterRemoval = (model: Model): Promise<void> =>
    model.as("ben", async (ben) => {
        await ben.open(PRODUCTION);
        await ben.sees("job-");
        model.issuer.setGroups({ ben: [] });
        await pause(SESSION_SEC * 1000);
        await ben.open(PRODUCTION);
        await ben.sees("Only members of these groups may read this page");
    });

export async function expectWithdrawn(): Promise<void> {
    const found = await findRun("v2");
    expect(found).toMatchObject({ standing: "withdrawn", isLatest: false });
    expect([await loadLatest(STRATUM0), await loadLatest(BUILDER)]).toEqual(["v1", "v1"]);
    expect(await listRpms()).not.toContain(found.run);
}

export function testPeople(model: Model): void {
    let ada: Person;
    beforeAll(() => void (ada = new Person("ada")));
    afterAll(() => ada.leave());

    test("a release manager goes from the report to the comparison, and a user finds the commands", async () => {
        await ada.open("validation-physics", `/runs/${(await findRun("v3")).run}/`);
        await ada.use("a[href$='/decide']");
        await ada.sees("Decide on O2 v3-1", "highest energy: 990, reference: 900", "accept");
        await ada.open("delivery-public");
        await ada.sees(
            "O2 v2-1",
            "/latest/env.sh",
            `baseurl=https://delivery-public.${PAGES_DOMAIN}/files/rpm/`,
            "not for use",
        );
    });

    test("the production's page updates in place", async () => {
        await ada.open(PRODUCTION);
        await ada.seesUpdateInPlace();
    });

    test("a member retries a job and withdraws a release, and the pages name them", async () => {
        await ada.open(PRODUCTION);
        await ada.confirm("retry?task=", "it seems to hang");
        await ada.sees("Latest actions", "ada@example.org\t", "retry job-", "it seems to hang");

        const { run: name } = await findRun("v2");
        await ada.open("builds", `/results/${name}/`);
        await ada.use("a[href$='/decide']");
        await ada.confirm("withdraw?", "wrong calibration");
        await ada.sees("is withdrawn");
        await ada.open("builds", `/results/${name}/`);
        await ada.sees("Withdrawn by ada@example.org", "wrong calibration");
        await ada.open("builds");
        await ada.sees(`withdraw ${name}: wrong calibration`, "the token (from ");
    });

    test("a reader cannot act, and another group cannot read", async () => {
        await model.as("rita", async (rita) => {
            await rita.open("");
            await rita.use(`a[href='https://${PRODUCTION}.${PAGES_DOMAIN}/']`);
            await rita.sees("Tasks, files and actions are for the campaign's owners.");
            expect(await rita.read()).not.toContain("cancel…");
            await rita.use("a[href='tasks?state=running']");
            await rita.sees("You are logged in as rita@example.org. Only members of these groups may do this");
        });
        await model.as("otto", async (otto) => {
            for (const page of ["", PRODUCTION, "builds", "workqueue"]) {
                await otto.open(page);
                await otto.sees("Only members of these groups may read this page");
            }
        });
    });

    test("a member cancels the production", async () => {
        await ada.open(PRODUCTION);
        await ada.confirm("cancel?state=", "enough events");
        await ada.sees("cancel: enough events");
    });

    test("the withdrawal reaches the users, and then the store and the delivery restart", async () => {
        await until("v2 is withdrawn", expectWithdrawn);
        await mesos("restart /builds/store");
        await onHost(STRATUM0, "systemctl restart mesos-delivery-public");
    });
}
