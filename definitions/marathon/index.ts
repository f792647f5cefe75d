/** Marathon's apps, pods and groups as data: checks, normal forms, and the effect of changes. */
export { forgetChosenPorts, keepAssignedPorts } from "./assignedPorts";
export { classifyChange, instancesOf, unorderedAppFields } from "./change";
export { checkApp, inspectApp } from "./checkApp";
export { checkConflicts, type DeclaredApp } from "./conflicts";
export { listOfferedFeatures } from "./containerFeatures";
export { type ContainerDemand, type Demand, demandOfApp, demandOfJob, demandOfPod, type Resources } from "./demand";
export { checkFit, listEligiblePools } from "./fit";
export { flattenGroup, type GroupSettings } from "./group";
export { type App, normalizeApp } from "./normalizeApp";
export { maxExtraInstances } from "./upgrade";
export { absoluteId, dependenciesOf, parentOf } from "./paths";
export {
    canStart,
    type Capacity,
    type ContainerSupport,
    formatConstraint,
    type Reserved,
    restrictToRoles,
} from "../placement/agents";
export { checkPod, inspectPod, normalizePod } from "./pod";
export { factsFromFlags, factsFromInfo, type MarathonFacts, plainMarathon } from "./server";
export { type Finding, Findings, isRefused, predictRefusal, type Refusal } from "../finding";
