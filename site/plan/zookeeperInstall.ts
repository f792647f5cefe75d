/** Installation of ZooKeeper: from Debian's or Ubuntu's package, from other packages, or from Apache's release. */
import type { SiteConfig } from "../schema";
import { javaPackage, releaseArtifact, releaseDir } from "./systems";
import type { HostSpec, Preflight } from "./types";

/** Missing in the manifest of the package 3.4.13, which Ubuntu has up to 22.04. */
export const loggingJar = "/usr/share/java/slf4j-api.jar";
/** The manifest of the package's jar lists everything else that it needs. */
const packageJars = `/usr/share/java/zookeeper.jar:/usr/share/java/slf4j-log4j12.jar:/usr/share/java/log4j-1.2.jar:${loggingJar}`;
/** Missing in the manifest too: without it, the first TLS connection ends the listener. */
const tlsJar = "/usr/share/java/netty-codec.jar";

export interface ZooKeeperInstall extends Pick<HostSpec, "packages" | "artifacts">, Pick<Preflight, "unsupported"> {
    readonly classPath: string;
}

function findUnsupported(hasTls: boolean): Preflight["unsupported"] {
    const noTls =
        "its ZooKeeper 3.4 has no TLS; set zookeeper.tarball, or accept plain text with `zookeeper.tls: false`";
    return {
        dnf: "it has no package libzookeeper-java; set zookeeper.tarball",
        ...(hasTls && { debian11: noTls, ubuntu20: noTls, ubuntu22: noTls }),
    };
}

export function zookeeperInstall(config: SiteConfig["zookeeper"]): ZooKeeperInstall {
    const { tarball, tls, version } = config;
    const names = config.packages ?? (tarball ? [javaPackage] : ["libzookeeper-java", javaPackage]);
    const classPath = config.classPath ?? (tarball ? `${releaseDir("zookeeper")}/lib/*` : packageJars);
    const hasLibrary = names.includes("libzookeeper-java");
    return {
        packages: names.map((name, index) => (index === 0 ? { name, version } : { name })),
        artifacts: tarball ? [releaseArtifact("zookeeper", tarball)] : [],
        classPath: tls && (hasLibrary || names.includes("zookeeper")) ? `${classPath}:${tlsJar}` : classPath,
        unsupported: hasLibrary ? findUnsupported(tls !== undefined) : undefined,
    };
}
