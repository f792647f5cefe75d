/** The resource types of what runs above the hosts, by the name that programs use. */
import type { Connections, ServerName } from "./connections";
import { marathonDefinitionType } from "./marathonDefinition";
import { marathonGroupType } from "./marathonGroup";
import { withDeletionCheck } from "./marathonVolumes";
import { mesosMaintenanceType } from "./mesosMaintenance";
import { mesosQuotaType, mesosWeightType } from "./mesosOperator";
import { mesosReservationType } from "./mesosReservation";
import { metronomeJobType, metronomeScheduleType } from "./metronome";
import type { ResourceType } from "./resource";

/**
 * An import has no inputs: its server comes from the configuration or the environment, and is recorded in the state with the rest.
 * The next refresh has only the state, and would not find the server otherwise.
 */
function withConfiguredServer(connections: Connections, server: ServerName, type: ResourceType): ResourceType {
    return {
        ...type,
        async read(id, properties, outputs, context) {
            if (Object.keys(properties).length > 0) return type.read(id, properties, outputs, context);
            const { inputs, secrets } = connections.configuredInputs(server);
            const state = await type.read(id, inputs, outputs, context);
            return state && { inputs, secretInputs: secrets, ...state };
        },
    };
}

export function createServiceTypes(connections: Connections): Readonly<Record<string, ResourceType>> {
    const importableType = (server: ServerName, type: ResourceType): ResourceType =>
        withConfiguredServer(connections, server, type);
    return {
        MarathonApp: importableType("marathon", withDeletionCheck(marathonDefinitionType("app", connections))),
        MarathonPod: importableType("marathon", withDeletionCheck(marathonDefinitionType("pod", connections))),
        MarathonGroup: importableType("marathon", marathonGroupType(connections)),
        MetronomeJob: importableType("metronome", metronomeJobType(connections)),
        MetronomeSchedule: importableType("metronome", metronomeScheduleType(connections)),
        MesosQuota: importableType("masters", mesosQuotaType(connections)),
        MesosWeight: importableType("masters", mesosWeightType(connections)),
        MesosMaintenance: importableType("masters", mesosMaintenanceType(connections)),
        MesosReservation: importableType("masters", mesosReservationType(connections)),
    };
}
