import type { JsonObject } from "../../common/json";

/** The inputs of a HostConfig in a state: these, and the ones that every service has. */
export const serviceInputs = (inputs: object): JsonObject => ({
    host: "h1",
    service: { kind: "mesosAgent" },
    rollout: { tier: "pool" },
    ...inputs,
});
