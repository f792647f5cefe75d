import type * as pulumi from "@pulumi/pulumi";
import { ServiceGroup, type ServiceGroupArgs } from "../shared/serviceGroup";

/** Rules that keep tasks away from Metronome: on its hosts, and on agents that it admits. */
export class MetronomeFirewall extends ServiceGroup {
    public constructor(name: string, args: ServiceGroupArgs, opts?: pulumi.ComponentResourceOptions) {
        super("metronome:MetronomeFirewall", name, args, opts);
    }
}
