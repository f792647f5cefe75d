/** The plugin's configuration as a resource. Most programs do not need it: `pulumi config set mesos:NAME VALUE` is enough. */
import * as pulumi from "@pulumi/pulumi";
import { requirePlugin } from "./pluginEntry";

export interface ProviderArgs {
    /** Base URLs of Marathon, separated by commas, e.g. "http://10.0.0.1:8080". @default - each resource names its server */
    readonly marathon?: pulumi.Input<string>;
    /**
     * For HTTP basic authentication: `USER:PASSWORD`.
     * @default - none
     * @secret
     */
    readonly marathonCredentials?: pulumi.Input<string>;
    /** File with the certificates of the authorities that may have signed Marathon's, PEM. @default - public authorities */
    readonly marathonCa?: pulumi.Input<string>;
    /** Base URLs of Metronome, separated by commas, e.g. "http://10.0.0.1:9000". @default - each resource names its server */
    readonly metronome?: pulumi.Input<string>;
    /**
     * For HTTP basic authentication: `USER:PASSWORD`.
     * @default - none
     * @secret
     */
    readonly metronomeCredentials?: pulumi.Input<string>;
    /** File with the certificates of the authorities that may have signed Metronome's, PEM. @default - public authorities */
    readonly metronomeCa?: pulumi.Input<string>;
    /** URLs of all Mesos masters, separated by commas, e.g. "http://10.0.0.1:5050". @default - each resource names its masters */
    readonly masters?: pulumi.Input<string>;
    /**
     * For the operator API: `PRINCIPAL:SECRET`.
     * @default - none
     * @secret
     */
    readonly mastersCredentials?: pulumi.Input<string>;
    /** File with the certificates of the authorities that may have signed the masters', PEM. Required for HTTPS. @default - none */
    readonly mastersCa?: pulumi.Input<string>;
}

/** Where the servers are. Environment variables take precedence, e.g. `PULUMI_MESOS_MARATHON_CREDENTIALS`. */
export class Provider extends pulumi.ProviderResource {
    public constructor(name: string, args: ProviderArgs = {}, opts?: pulumi.ResourceOptions) {
        requirePlugin();
        super("mesos", name, { ...args }, opts);
    }
}
