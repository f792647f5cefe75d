// Operating systems of hosts besides Debian 12. Only Debian's own releases are real: lab/README.md says what stands in for the others.
import { readdirSync } from "node:fs";
import { join } from "node:path";
import { Failure } from "../toolchain/steps.mjs";
import { enterprisePackages, ensureRpmRepository } from "./enterprise.mjs";
import { ensureRepository } from "./images.mjs";

const ubuntu = (version) => `PRETTY_NAME="Ubuntu ${version} LTS"\nNAME="Ubuntu"\nVERSION_ID="${version}"\nID=ubuntu\nID_LIKE=debian\n`;
const alma = (version) => `PRETTY_NAME="AlmaLinux ${version} (lab)"\nNAME="AlmaLinux"\nVERSION_ID="${version}"\nID="almalinux"\nID_LIKE="rhel centos fedora"\n`;

/**
 * `release` replaces /etc/os-release. `suite` is another release of Debian; `renamed` has its names for packages, "" for none.
 * @type {Record<string, {release?: string, suite?: string, renamed?: Record<string, string>, hasDnf?: boolean}>}
 */
const systems = {
  debian13: { suite: "trixie", renamed: { "openjdk-17-jre-headless": "openjdk-21-jre-headless", "coop-computing-tools": "", "python3-workqueue": "", zookeeper: "", "postgresql-15": "" } },
  ubuntu20: { release: ubuntu("20.04"), suite: "bullseye", renamed: { "coop-computing-tools": "", "python3-workqueue": "", zookeeper: "", "postgresql-15": "" } },
  ubuntu22: { release: ubuntu("22.04") },
  ubuntu24: { release: ubuntu("24.04") },
  el8: { release: alma("8.10"), hasDnf: true },
  el9: { release: alma("9.4"), hasDnf: true },
  el10: { release: alma("10.0"), hasDnf: true },
  alma9: { release: alma("9.4") },
};

const systemNames = Object.keys(systems);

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
    repository: join(settings.repository, suite),
    // The lab's wheels are for the Python of its own suite.
    repositoryPackages: settings.repositoryPackages.filter((name) => name !== "python3-venv").map((name) => renamed[name] ?? name).filter(Boolean),
  };
}

/** Creates the repository of a system. The lab's own must exist: Mesos and the project's programs come from there. */
export async function prepareSystem(settings, system) {
  if (system.hasDnf) await ensureRpmRepository(settings);
  if (system.suite === undefined) return;
  const own = systemSettings(settings, system);
  const packages = readdirSync(settings.repository).filter((name) => /^(mesos|marathon|metronome)[-_].*\.deb$/.test(name));
  await ensureRepository(own, packages.map((name) => join(settings.repository, name)));
}
