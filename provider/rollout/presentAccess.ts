/** A service is removed with the inputs of the last run, but by then this run has changed the servers that its removal must ask. */
import type { MasterAddress } from "../../clients/mesos/client";
import { type HostConfigInputs, withPreviousAccess } from "../host/config";
import { listMasterAddresses } from "./masters";

type Access = Pick<HostConfigInputs, "operator" | "mastersTls" | "marathon"> & {
    readonly masters?: readonly MasterAddress[];
};

/** What the services that stay declare about the masters and Marathon. Empty in a `destroy`. */
export class PresentAccess {
    private readonly byCluster = new Map<string, Access>();

    public note(config: HostConfigInputs): void {
        const { cluster, operator, mastersTls, marathon, service } = config;
        if (operator === undefined) return;
        const known = this.byCluster.get(cluster);
        const own = service.kind === "mesosMaster" ? listMasterAddresses(config) : known?.masters;
        const masters = "masters" in service ? service.masters : own;
        this.byCluster.set(cluster, { operator, mastersTls, marathon: marathon ?? known?.marathon, masters });
    }

    /**
     * The masters are still asked with the recorded login if they refuse the present one.
     * @param isReplaced its machine is replaced, which may be before the other servers have changed
     */
    public update(recorded: HostConfigInputs, isReplaced: boolean): HostConfigInputs {
        const present = this.byCluster.get(recorded.cluster);
        if (present === undefined) return recorded;
        const { operator, mastersTls, marathon = recorded.marathon, masters } = present;
        const { service } = recorded;
        const withLogin = recorded.operator === undefined ? recorded : { ...recorded, operator, mastersTls };
        if (isReplaced) return withPreviousAccess(withLogin, recorded);
        return withPreviousAccess(
            {
                ...withLogin,
                marathon: recorded.marathon && marathon,
                service: "masters" in service && masters !== undefined ? { ...service, masters } : service,
            },
            recorded,
        );
    }
}
