/** Campaigns in `backup.data`. */
import { listUnsavedData } from "../../../../site/checks/definitions/savedData";
import { listDataSets } from "../../../../site/services/backup/dataSets";
import { textOf } from "../../site/sites";
import { planWith } from "./sites";

const withData = (data: object) =>
    planWith({ backup: { recipients: [`age1${"q".repeat(58)}`], timer: { to: "/backups" }, data } });

function plan(data: object) {
    const result = withData(data);
    if ("issues" in result) throw new Error(JSON.stringify(result.issues));
    return { ...result, unsaved: listUnsavedData(result.site) };
}

test("an entry names one campaign or all of a kind, and the others are saved under their own names", () => {
    const mc = { workload: "productions.pilot" };
    expect(listDataSets(plan({ mc }).site).map(({ name }) => name)).toEqual(["mc", "validations.pass1"]);
    const { site, unsaved } = plan({ mc, relval: { workload: "validations" } });
    expect([listDataSets(site).map(({ name }) => name), unsaved]).toEqual([["mc", "relval.pass1"], []]);
});

test("a misspelt campaign is refused", () => {
    expect(withData({ mc: { workload: "productions.pilt" } })).toMatchObject({
        issues: [{ code: "BACKUP_DATA_NAME", fix: 'did you mean "productions.pilot"?' }],
    });
});

test.each([
    [{ workload: "productions.pilot" }, ".private"],
    [{ path: "/var/lib/mesos-campaign", hosts: ["store1"] }, "production-pilot/.private"],
])("with %j, the host knows the service, its user and its private files", (mc, excluded) => {
    const dataBackups = plan({ mc }).plan.services.dataBackup;
    expect(dataBackups).toMatchObject([{ host: "store1", users: [{ name: "workqueue" }] }]);
    const settings = JSON.parse(textOf(dataBackups, "/etc/pulumi-mesos/data-backup/mc.json")) as Record<
        string,
        unknown
    >;
    expect(settings["units"]).toContain("mesos-campaign-production-pilot.service");
    expect(settings["users"]).toContain("workqueue");
    expect(settings["exclude"]).toContain(excluded);
});
