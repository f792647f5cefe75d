/** The SDK's state of the current run. Its types leave this out. */
import * as state from "@pulumi/pulumi/runtime/state";

interface Store {
    /** The engine has ended the run. Resources that were being registered then stay pending forever. */
    readonly terminated: boolean;
    /** `rpcDone` is the chain of requests for which `pulumi.runtime.disconnect()` waits. */
    readonly settings: { rpcDone: Promise<unknown> };
}

export const readSdkStore = (): Store => (state as unknown as { getStore(): Store }).getStore();
