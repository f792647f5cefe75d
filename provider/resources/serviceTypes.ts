/** The resource types of what runs above the hosts, by the name that programs use. */
import { asObject } from "../../common/json";
import type { Properties } from "../wire";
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

/** With `--replace`, the new resource takes over what the server has, and then the engine deletes the old one, which is the same thing. */
function keepTakenOver(type: ResourceType): ResourceType {
    const created = new Set<string>();
    const identify = (urn: string, id: string, { server, masters }: Properties): string =>
        JSON.stringify([urn, id, asObject(server)["urls"], masters]);
    return {
        ...type,
        async create(properties, isPreview, context) {
            const state = await type.create(properties, isPreview, context);
            created.add(identify(context.urn, state.id, properties));
            return state;
        },
        async delete(id, properties, outputs, context) {
            if (!created.has(identify(context.urn, id, properties)))
                await type.delete(id, properties, outputs, context);
        },
    };
}

export function createServiceTypes(connections: Connections): Readonly<Record<string, ResourceType>> {
    const importableType = (server: ServerName, type: ResourceType): ResourceType =>
        withConfiguredServer(connections, server, keepTakenOver(type));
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
