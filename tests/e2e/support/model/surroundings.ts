/** What exists before the model site's first `up`: empty hosts, downloads, a stratum 0, Git, the storage and an Alertmanager. */
import { cpSync, mkdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { mesosDistribution } from "../../../../lab/site";
import { sha256Of } from "../../../../programs/service/files";
import { addressOf } from "../hosts";
import { offerEnvironment } from "../analysis";
import { copyDir, LAB, ROOT } from "../places";
import { must } from "../processes";
import { tell } from "../steps";
import {
    BUILD_PACKAGES,
    DOMAIN,
    fillPlaceholders,
    GATEWAY,
    MODEL_HOSTS,
    OUTSIDE,
    OWN_KERNEL,
    SPARE_HOSTS,
    type Surroundings,
} from "./overlay";

export const hasOwnKernel = mesosDistribution().flavour === "clusterd";

const CONTAINERS = [...Object.values(MODEL_HOSTS), ...Object.values(SPARE_HOSTS), OUTSIDE];
const PACKAGES = [
    ...BUILD_PACKAGES,
    "xrootd-client",
    "xrootd-server",
    "prometheus-alertmanager",
    "rpm",
    "createrepo-c",
];
const DOWNLOADS = join(LAB, "repository", "model");
const FAKES = join(ROOT, "tests", "fakes", "cvmfs");

/** Hidden, or its Python files would count as sources that need a new bundle. */
export const scratch = (...names: string[]): string => join(copyDir(), ".model", ...names);
export const read = (...path: string[]): string => readFileSync(join(...path), "utf8");

/** A script that stops at its first failure, on a host that may be slow. @returns its standard output */
export const onHost = (host: string, script: string, input?: string): Promise<string> =>
    must("ssh", ["-F", join(LAB, "ssh_config"), "-o", "ConnectTimeout=60", host, `set -e; ${script}`], {
        input,
        timeoutSec: 900,
    });

const runModule = (program: string, env = process.env): Promise<string> =>
    must(process.execPath, ["--input-type=module", "-e", program], { cwd: ROOT, env, timeoutSec: 1800 });

/** Deletes their files on this machine. */
export function removeSurroundings(): void {
    for (const folder of [DOWNLOADS, scratch()]) rmSync(folder, { recursive: true, force: true });
}

/** The lab's repository gets the further packages, and `cvmfs` with the stand-in for the client. */
export async function createHosts(): Promise<void> {
    tell("creates the hosts");
    for (const folder of ["DEBIAN", "etc/cvmfs/config.d", "etc/cvmfs/keys/grid"])
        mkdirSync(scratch("cvmfs", folder), { recursive: true });
    cpSync(join(FAKES, "mount.cvmfs"), scratch("cvmfs/usr/sbin/mount.cvmfs"));
    cpSync(join(FAKES, "cvmfs_config"), scratch("cvmfs/usr/bin/cvmfs_config"));
    // As in CVMFS' own packages, the grid's repository is known and the site's is not.
    writeFileSync(scratch("cvmfs/etc/cvmfs/keys/grid/grid.pub"), "");
    writeFileSync(
        scratch(`cvmfs/etc/cvmfs/config.d/grid.${DOMAIN}.conf`),
        `CVMFS_SERVER_URL=http://${addressOf(MODEL_HOSTS.alicvmfs)}:8000/cvmfs/@fqrn@\nCVMFS_KEYS_DIR=/etc/cvmfs/keys/grid\n`,
    );
    writeFileSync(
        scratch("cvmfs/DEBIAN/control"),
        "Package: cvmfs\nVersion: 0\nArchitecture: all\nDepends: rsync\nMaintainer: lab\nDescription: stand-in\n",
    );
    await must("dpkg-deb", ["--build", scratch("cvmfs"), scratch()]);
    // A worker must find 40 GB for a task of the validation. These disks take only the space that is used.
    const program = `import { add, prepareShared } from "./lab/hosts.mjs";
        for (const name of ${JSON.stringify(CONTAINERS)}) await add(name, { disk: "64G" });
        if (${hasOwnKernel}) await add("${OWN_KERNEL}", { ownKernel: true, disk: "16G" });
        await prepareShared(undefined, { further: [${JSON.stringify(scratch("cvmfs_0_all.deb"))}] });`;
    const packages = [process.env["PULUMI_MESOS_LAB_PACKAGES"], ...PACKAGES].join(" ");
    await runModule(program, { ...process.env, PULUMI_MESOS_LAB_PACKAGES: packages });
    await offerEnvironment();
}

/** oauth2-proxy, conda-forge's CCTools without the programs that no site uses, and the lab's stand-in for DDS. */
export async function offerDownloads(): Promise<Pick<Surroundings, "downloadsUrl" | "checksums">> {
    mkdirSync(DOWNLOADS, { recursive: true });
    const install = async (ensure: string): Promise<string> => {
        const program = `import { ${ensure} } from "./tests/runner/conda.mjs"; console.log(await ${ensure}());`;
        return dirname((await runModule(program)).trim().split("\n").at(-1) ?? "");
    };
    symlinkSync(await install("ensureCctools7"), scratch("cctools"));
    symlinkSync(await install("ensureOauth2Proxy"), scratch("oauth2-proxy"));
    cpSync(join(ROOT, "lab", "dds"), scratch("dds"), { recursive: true });
    for (const tool of ["session", "info", "prep-worker", "submit"])
        symlinkSync("stand_in.py", scratch("dds", `dds-${tool}`));
    writeFileSync(scratch("dds", "DDS_env.sh"), "PATH=/opt/dds:$PATH\n");
    const contents = {
        "cctools.tar": "--exclude='*.a' cctools/lib cctools/bin/{python3*,catalog_server,*_worker}",
        "dds.tar": "--mode=755 dds",
        "oauth2-proxy.tar.gz": "-I 'gzip -1' oauth2-proxy/oauth2-proxy",
    };
    const checksums: Record<string, string> = {};
    for (const [name, files] of Object.entries(contents)) {
        await must("bash", ["-c", `tar -cf "$0" ${files}`, join(DOWNLOADS, name)], { cwd: scratch() });
        checksums[name] = sha256Of(readFileSync(join(DOWNLOADS, name)));
    }
    return { downloadsUrl: `http://${GATEWAY}:${process.env["PULUMI_MESOS_LAB_PORT"] ?? 8213}/model`, checksums };
}

/** Writes the robot's certificate and key, and the key of the backups. @returns the latter's recipient */
export async function createKeys(): Promise<string> {
    const script = `openssl req -x509 -newkey rsa:2048 -nodes -subj /O=lab/CN=robot -keyout robot.key -out robot.pem \\
            -addext basicConstraints=CA:FALSE -addext keyUsage=digitalSignature,keyEncipherment
        rm -f backup.key
        age-keygen -o backup.key
        age-keygen -y backup.key`;
    return (await must("sh", ["-ec", script], { cwd: scratch() })).trim();
}

export async function startServers(around: Surroundings): Promise<void> {
    tell("starts the servers around the site");
    for (const name of ["alidist", "O2"])
        cpSync(join(__dirname, name), scratch("git/alice", name), { recursive: true });
    const recipe = scratch("git/alice/alidist/o2.sh");
    writeFileSync(recipe, fillPlaceholders(read(recipe), around));
    const files = await must("sh", ["-c", "tar -cz git robot.* | base64"], { cwd: scratch() });
    await onHost(OUTSIDE, "base64 -d | tar -C /srv -xz", files);
    const startStratum0 = async (host: string): Promise<void> => {
        await onHost(host, "cd /usr/local/bin; cat >cvmfs_server; chmod 755 cvmfs_server", read(FAKES, "cvmfs_server"));
        await onHost(host, `sh -s sw.${DOMAIN} grid.${DOMAIN}`, read(__dirname, "stratum0.sh"));
    };
    await Promise.all([
        onHost(OUTSIDE, "sh", read(__dirname, "servers.sh")),
        ...[MODEL_HOSTS.alicvmfs, SPARE_HOSTS.alicvmfs].map(startStratum0),
    ]);
}

/** The first stratum 0 is also the agents' stratum 1. From now on it serves them a replica of the second. */
export async function followSecondStratum0(): Promise<void> {
    const replicate = `rsync -a --delete rsync://${addressOf(SPARE_HOSTS.alicvmfs)}:8000/spool/ /srv/replica/`;
    const script = `${replicate}; systemd-run -p Restart=always -p RestartSec=10 ${replicate}
        sed -i s,/var/spool/cvmfs,/srv/replica, /etc/rsyncd.conf; systemctl restart rsync`;
    await onHost(MODEL_HOSTS.alicvmfs, script);
}

/** Commits an edit of O2 on top of its main branch, and points a ref to it. @returns the commit */
export async function pushToO2(ref: string, sedScript: string): Promise<string> {
    tell(`pushes ${ref}`);
    const script = `cd "$(mktemp -d)"; git clone -q /srv/git/alice/O2.git .; sed -i '${sedScript}' o2-events.c
        git commit -qam change; git push -q origin HEAD:${ref}; git rev-parse HEAD`;
    return (await onHost(OUTSIDE, script)).trim();
}
