// Operating systems of hosts besides Debian 12. Only Debian's own releases are real: lab/README.md says what stands in for the others.
import { existsSync, mkdirSync, readdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { Failure, run } from "../toolchain/steps.mjs";
import { enterprisePackages, ensureRpmRepository } from "./enterprise.mjs";
import { ensureRepository } from "./images.mjs";

const ubuntu = (version) => `PRETTY_NAME="Ubuntu ${version} LTS"\nNAME="Ubuntu"\nVERSION_ID="${version}"\nID=ubuntu\nID_LIKE=debian\n`;
const alma = (version) => `PRETTY_NAME="AlmaLinux ${version} (lab)"\nNAME="AlmaLinux"\nVERSION_ID="${version}"\nID="almalinux"\nID_LIKE="rhel centos fedora"\n`;

/**
 * `release` replaces /etc/os-release. `suite` is another release of Debian; `renamed` has its names for packages, "" for none.
 * @type {Record<string, {release?: string, suite?: string, renamed?: Record<string, string>, hasDnf?: boolean}>}
 */
const systems = {
  debian13: { suite: "trixie", renamed: { "openjdk-17-jre-headless": "openjdk-21-jre-headless", "coop-computing-tools": "", zookeeper: "" } },
  ubuntu20: { release: ubuntu("20.04"), suite: "bullseye", renamed: { "coop-computing-tools": "", zookeeper: "" } },
  ubuntu22: { release: ubuntu("22.04") },
  ubuntu24: { release: ubuntu("24.04") },
  el8: { release: alma("8.10"), hasDnf: true },
  el9: { release: alma("9.4"), hasDnf: true },
  el10: { release: alma("10.0"), hasDnf: true },
  alma9: { release: alma("9.4") },
};

export const systemNames = Object.keys(systems);

/** @param {string | undefined} os the value of --os */
export function findSystem(os) {
  if (os !== undefined && !systemNames.includes(os)) throw new Failure(`--os ${os}: must be one of ${systemNames.join(", ")}`);
  return systems[os] ?? {};
}

/** The settings from which the tree and the repository of a system are made. */
export function systemSettings(settings, { suite, renamed, hasDnf }) {
  if (hasDnf) return { ...settings, basePackages: [...settings.basePackages, ...enterprisePackages] };
  if (suite === undefined) return settings;
  return {
    ...settings,
    suite,
    aptConfig: join(settings.images, "suites", suite, "apt.conf"),
    repository: join(settings.repository, suite),
    // The lab's wheels are for the Python of its own suite.
    repositoryPackages: settings.repositoryPackages.filter((name) => name !== "python3-venv").map((name) => renamed[name] ?? name).filter(Boolean),
  };
}

/** A configuration under which apt knows another suite of this machine's mirror, without a change to the machine's own. */
async function ensureAptConfig(ownSuite, { suite, aptConfig }) {
  const dir = join(aptConfig, "..");
  if (existsSync(join(dir, "ready"))) return;
  const [mirror] = (await run("apt-get", ["indextargets", "--format", "$(REPO_URI)", `Release: ${ownSuite}`, "Origin: Debian"])).stdout.split("\n");
  if (!mirror) throw new Failure(`apt on this machine knows no mirror of Debian ${ownSuite}: run apt-get update`);
  for (const sub of ["lists/partial", "empty"]) mkdirSync(join(dir, sub), { recursive: true });
  writeFileSync(join(dir, "sources.list"), `deb [signed-by=/usr/share/keyrings/debian-archive-keyring.gpg] ${mirror} ${suite} main\n`);
  const options = {
    "Dir::Etc::sourcelist": `${dir}/sources.list`, "Dir::Etc::sourceparts": `${dir}/empty`, "Dir::State::Lists": `${dir}/lists`, "Dir::Cache": dir,
    "APT::Sandbox::User": "root", "Acquire::Check-Valid-Until": "false",
  };
  writeFileSync(aptConfig, Object.entries(options).map(([name, value]) => `${name} "${value}";\n`).join(""));
  await run("apt-get", ["-q", "--error-on=any", "update"], { env: { ...process.env, APT_CONFIG: aptConfig } });
  writeFileSync(join(dir, "ready"), "");
}

/** Creates the repository of a system. The lab's own must exist: Mesos and the project's programs come from there. */
export async function prepareSystem(settings, system) {
  if (system.hasDnf) await ensureRpmRepository(settings);
  if (system.suite === undefined) return;
  const own = systemSettings(settings, system);
  await ensureAptConfig(settings.suite, own);
  const packages = readdirSync(settings.repository).filter((name) => /^(mesos|marathon|metronome)[-_].*\.deb$/.test(name));
  await ensureRepository(own, packages.map((name) => join(settings.repository, name)));
}
