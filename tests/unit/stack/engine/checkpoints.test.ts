import { previewEnv } from "../../../../stack/engine/checkpoints";

test("only a state that is known to be small gets a memory limit", () => {
    const limits = [1e6, 1e8, Infinity].map((bytes) => previewEnv(["preview"], {}, bytes)["GOMEMLIMIT"]);
    expect(limits).toEqual(["2200MiB", undefined, undefined]);
});

test("previews skip checkpoints, but an up needs them to recover from a kill", () => {
    expect(previewEnv(["up", "-s", "preview"])).toEqual({});
    expect(previewEnv(["preview"])).toMatchObject({ PULUMI_SKIP_CHECKPOINTS: "true" });
});
