import { coreKinds } from "../../../common/serviceKind";
import "../../../site/services";
import { coreServices } from "../../../site/services/service";

test("each kind of service that has no field of its own in the plan is registered once", () => {
    const expected = Object.entries(coreKinds)
        .filter(([kind, { servers }]) => ["independent", "timer"].includes(servers) && kind !== "firewall")
        .map(([kind]) => kind);
    const registered = coreServices.list().map(({ kind }) => kind);
    expect(registered.sort()).toEqual(expected.sort());
});
