/** Archives in the form of published releases, made from what the lab has. The hosts download them from its package server. */
import { createHash } from "node:crypto";
import { copyFileSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { realPackage } from "../../../lab/schedulers";
import { addressOf, on, QUORUM } from "./hosts";
import { LAB, ROOT } from "./places";
import { must } from "./processes";

export const PACKAGES_URL = `http://${addressOf(QUORUM[0]).replace(/\d+$/, "1")}:${process.env["PULUMI_MESOS_LAB_PORT"] ?? 8213}`;

export interface Release {
    readonly source: string;
    readonly sha256: string;
}

export const describeFile = (file: string): Release => ({
    source: file,
    sha256: createHash("sha256").update(readFileSync(file)).digest("hex"),
});

async function publish(name: string, folder: string, fill: (dir: string) => unknown): Promise<Release> {
    const work = mkdtempSync(join(tmpdir(), "pulumi-mesos-release-"));
    const file = join(LAB, "repository", `${name}.tgz`);
    mkdirSync(join(work, name, folder), { recursive: true });
    await fill(join(work, name, folder));
    await must("tar", ["-C", work, "-I", "gzip -1", "-cf", file, name]);
    rmSync(work, { recursive: true });
    return { ...describeFile(file), source: `${PACKAGES_URL}/${name}.tgz` };
}

export const KEY_URL = "https://localhost:8443/key.asc";

/** Makes a host serve the repository's key to itself, with a certificate that it trusts. */
export const serveKey = (host: string): Promise<string> =>
    on(
        host,
        `set -e; cd /srv; /usr/lib/apt/apt-helper download-file ${PACKAGES_URL}/key.asc key.asc
        openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=localhost -addext subjectAltName=DNS:localhost -keyout tls.key -out tls.crt
        cp tls.crt /usr/local/share/ca-certificates/; update-ca-certificates
        systemd-run --same-dir openssl s_server -WWW -accept 127.0.0.1:8443 -cert tls.crt -key tls.key`,
    );

export const publishNode = (): Promise<Release> =>
    publish("node-lab", "bin", (dir) => copyFileSync(process.execPath, join(dir, "node")));

/** The lab's stand-in, with a Node.js in place of the Java that the real one runs on. */
export const publishScheduler = (kind: "marathon" | "metronome"): Promise<Release> =>
    publish(`${kind}-lab`, "bin", (dir) => {
        copyFileSync(process.execPath, join(dir, "node"));
        copyFileSync(join(ROOT, "bin", "lab", `${kind}-stand-in.js`), join(dir, "main.js"));
        writeFileSync(join(dir, kind), '#!/bin/sh\nexec "${0%/*}/node" "${0%/*}/main.js"\n', { mode: 0o755 });
    });

/** The archive of the real server, if the lab's user has named one, or else one of the stand-in. */
export async function schedulerArchive(kind: "marathon" | "metronome"): Promise<string> {
    const real = realPackage(kind);
    if (real !== undefined && !real.endsWith(".deb")) return real;
    return (await publishScheduler(kind)).source.replace(PACKAGES_URL, join(LAB, "repository"));
}

/** The jars of Debian's package, from a host that has it. */
export const publishZooKeeper = (): Promise<Release> =>
    publish("zookeeper-lab", "lib", (dir) => {
        const jars =
            "zookeeper zookeeper-jute slf4j-api slf4j-simple metrics-core snappy-java commons-io commons-cli netty-all netty-codec netty-handler netty-transport netty-common netty-buffer";
        const pack = `tar -C /usr/share/java -ch ${jars.replace(/\S+/g, "$&.jar")}`;
        return must("sh", [
            "-c",
            'ssh -F "$0" "$1" "$2" | tar -x -C "$3"',
            join(LAB, "ssh_config"),
            QUORUM[0],
            pack,
            dir,
        ]);
    });
