// Hosts that stand in for RHEL and its relatives: a Debian tree with the real dnf and rpm, and signed RPM packages of the lab's own.
import { cpSync, existsSync, mkdirSync, readdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { ensurePackages } from "../toolchain/debian.mjs";
import { digest } from "../toolchain/places.mjs";
import { buildRpm, convertToRpm } from "../toolchain/rpm.mjs";
import { run, step } from "../toolchain/steps.mjs";
import { keyName, withSigningKey } from "./signing.mjs";

/** In the tree from the start: dnf, and what the RPM packages would otherwise depend on. */
export const enterprisePackages = [
  "dnf", "rpm", "gpg", "openjdk-17-jre-headless", "libsvn1", "libapr1", "libcurl4", "libsasl2-modules", "liblua5.3-0", "libopentracing-c-wrapper0", "nftables",
];

/** Packages without files, for what the tree has already. It has no Node.js, which stands for one that is too old. */
const placeholders = ["java-17-openjdk-headless", "cyrus-sasl-md5", "openssl", "nodejs", "nftables", "curl-minimal", "tar", "gzip"];
/** Debian's packages that are converted, with their names in EL. */
const converted = { haproxy: "haproxy", age: "age", prometheus: "golang-github-prometheus", "prometheus-node-exporter": "node-exporter" };

/** Creates the repositories rpm/system, which the hosts know, and rpm/mesos, for a stack file to name. */
export async function ensureRpmRepository(settings) {
  const root = join(settings.repository, "rpm");
  const debs = readdirSync(settings.repository).filter((file) => file.endsWith(".deb"));
  const find = (name) => debs.filter((file) => file.startsWith(`${name}_`)).map((file) => join(settings.repository, file));
  const stamp = digest({ texts: [...placeholders, ...Object.values(converted), ...["mesos", ...Object.keys(converted)].flatMap(find)] });
  const marker = join(root, ".contents");
  if (existsSync(marker) && readFileSync(marker, "utf8") === stamp) return;
  await ensurePackages([{ command: "createrepo_c", package: "createrepo-c" }]);
  await step("hosts: RPM packages", async () => {
    rmSync(root, { recursive: true, force: true });
    const [system, mesos] = [join(root, "system"), join(root, "mesos")];
    for (const dir of [system, mesos]) mkdirSync(dir, { recursive: true });
    const files = [];
    for (const name of placeholders) files.push(await buildRpm({ name, version: "1", summary: "Placeholder of the pulumi-mesos lab" }, system));
    for (const [from, name] of Object.entries(converted)) files.push(await convertToRpm(find(from)[0], system, { name, requires: "" }));
    for (const deb of find("mesos")) files.push(await convertToRpm(deb, mesos, { requires: "cyrus-sasl-md5" }));
    await withSigningKey(settings, (env) => run("rpmsign", ["--addsign", "--define", `_gpg_name ${keyName}`, "--define", "__gpg /usr/bin/gpg", ...files], { env }));
    for (const dir of [system, mesos]) await run("createrepo_c", ["--quiet", dir]);
    writeFileSync(marker, stamp);
  });
}

/** Files that turn the tree into such a host: [path, text, mode]. dpkg stays, without packages, as on an EL host that has installed it. */
export function enterpriseFiles(url, os) {
  return [
    ["etc/yum.repos.d/lab.repo", `[lab]\nname=lab\nbaseurl=${url}/rpm/system\ngpgcheck=1\ngpgkey=${url}/key.asc\n`, 0o644],
    ["etc/dnf/vars/releasever", `${os.slice(2)}\n`, 0o644],
    // Debian's rpm keeps its database in the user's home directory.
    ["etc/rpm/macros", "%_dbpath /var/lib/rpm\n", 0o644],
    // As in EL, dnf has a Python of its own.
    ["usr/local/bin/dnf", '#!/bin/sh\nexec /usr/bin/python3.11 /usr/bin/dnf "$@"\n', 0o755],
    ["var/lib/dpkg/status", "", 0o644],
    ...["apt", "apt-get", "apt-cache"].map((name) => [`usr/bin/${name}`, "", 0o644]),
  ];
}

/** Makes the installation of Python in `prefix` the python3 of the host whose files are in `upper`. */
export function replacePython(upper, prefix) {
  cpSync(prefix, join(upper, "opt/python"), { recursive: true, verbatimSymlinks: true });
  symlinkSync("/opt/python/bin/python3", join(upper, "usr/bin/python3"));
}
