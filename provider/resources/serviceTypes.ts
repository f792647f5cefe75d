/** The resource types of what runs above the hosts, by the name that programs use. */
import type { Connections, ServerName } from "./connections";
import { marathonDefinitionType } from "./marathonDefinition";
import { marathonGroupType } from "./marathonGroup";
import { withOwnerCheck } from "./marathonOwners";
import { withDeletionCheck } from "./marathonVolumes";
import { mesosMaintenanceType } from "./mesosMaintenance";
import { mesosQuotaType, mesosWeightType } from "./mesosOperator";
import { mesosReservationType } from "./mesosReservation";
import { metronomeJobType, metronomeScheduleType } from "./metronome";
import { PresentServers, withPresentServer } from "./presentServers";
import type { ResourceType } from "./resource";
import { identifyWork } from "./sameWork";
import { withServerMoves } from "./serverMoves";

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

/** Skips the deletion of what another resource declares. */
function keepDeclared(present: PresentServers, server: ServerName, type: ResourceType): ResourceType {
    /** By URN, from its check on. The engine checks a resource without its past before it replaces it, and none in a `destroy`. */
    const declared = new Map<string, readonly string[]>();
    return {
        ...type,
        check(properties, previous, context) {
            if (previous === undefined) declared.delete(context.urn);
            else declared.set(context.urn, []);
            return type.check(properties, previous, context);
        },
        diff(before, after, context) {
            const result = type.diff(before, after, context);
            if (declared.has(context.urn) && !result.replaces?.length)
                declared.set(context.urn, identifyWork(context.id ?? "", after));
            return result;
        },
        async create(properties, isPreview, context) {
            const state = await type.create(properties, isPreview, context);
            declared.set(context.urn, identifyWork(state.id, properties));
            return state;
        },
        async delete(id, properties, outputs, context) {
            const keys = [properties, ...present.listAlternatives(server, context.urn, properties)].flatMap((one) =>
                identifyWork(id, one),
            );
            const isDeclared = [...declared.values()].some((own) => own.some((key) => keys.includes(key)));
            if (!isDeclared) await type.delete(id, properties, outputs, context);
        },
    };
}

export function createServiceTypes(
    connections: Connections,
    present = new PresentServers(),
): Readonly<Record<string, ResourceType>> {
    const importableType = (server: ServerName, type: ResourceType): ResourceType => {
        const following = withPresentServer(connections, present, server, withServerMoves(connections, server, type));
        return withConfiguredServer(connections, server, keepDeclared(present, server, following));
    };
    const definitionType = (kind: "app" | "pod"): ResourceType =>
        withOwnerCheck(connections, withDeletionCheck(marathonDefinitionType(kind, connections)));
    return {
        MarathonApp: importableType("marathon", definitionType("app")),
        MarathonPod: importableType("marathon", definitionType("pod")),
        MarathonGroup: importableType("marathon", marathonGroupType(connections)),
        MetronomeJob: importableType("metronome", metronomeJobType(connections)),
        MetronomeSchedule: importableType("metronome", metronomeScheduleType(connections)),
        MesosQuota: importableType("masters", mesosQuotaType(connections)),
        MesosWeight: importableType("masters", mesosWeightType(connections)),
        MesosMaintenance: importableType("masters", mesosMaintenanceType(connections)),
        MesosReservation: importableType("masters", mesosReservationType(connections)),
    };
}
