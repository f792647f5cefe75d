/** The exporter's settings file. It holds no passwords, only the names of files with them. */
import { readFileSync } from "node:fs";
import type { MesosTlsMode } from "../../clients/tls";
import type { ProbedService } from "../../common/serviceKind";

interface TargetAddress {
    /** Name of the host. Prometheus selects the target by it. */
    readonly host: string;
    readonly address: string;
    readonly port: number;
}

export interface Login {
    readonly user: string;
    readonly passwordFile: string;
}

/** One of several certificates that a server presents. */
export interface NamedCertificate {
    readonly name: string;
    readonly port: number;
    /** A host name for which it is presented. @default - it is presented to clients that send none */
    readonly serverName?: string;
}

/** A server that is probed. */
export type Target = TargetAddress &
    (
        | {
              readonly kind: "mesos";
              readonly login?: Login;
              /** The file holds certificates of authorities, PEM. */
              readonly tls?: { readonly mode: MesosTlsMode; readonly caFile: string };
          }
        | {
              readonly kind: "zookeeper";
              /** Port on which the members connect to each other. */
              readonly tls?: { readonly port: number };
          }
        | {
              readonly kind: "marathon" | "metronome";
              readonly login?: Login;
              /** Set for HTTPS. The file holds certificates of authorities, PEM. */
              readonly tls?: { readonly caFile?: string };
          }
        | {
              readonly kind: "access";
              readonly service: ProbedService;
              /** Those of a load balancer. @default - none */
              readonly certificates?: readonly NamedCertificate[];
          }
    );

export interface ExporterFile {
    readonly listen: { readonly address: string; readonly port: number };
    /** By the name of the Prometheus job. */
    readonly jobs: Readonly<Record<string, readonly Target[]>>;
    /** Where it notes when Metronome's jobs are due. @default - the site runs no Metronome */
    readonly dueRunsFile?: string | undefined;
}

export const readSettings = (file: string): ExporterFile => JSON.parse(readFileSync(file, "utf8")) as ExporterFile;
