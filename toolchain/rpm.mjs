// RPM packages that contain only files: no scripts, no units of their own.
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { ensurePackages } from "./debian.mjs";
import { run } from "./steps.mjs";

/**
 * @param {{name: string, version: string, summary: string, architecture?: string, requires?: string}} header
 * @param {(tree: string) => unknown} fill puts the package's files below `tree`
 * @returns {Promise<string>} the path of the package in `dir`
 */
export async function buildRpm({ name, version, summary, architecture = "noarch", requires = "" }, dir, fill = () => undefined) {
  await ensurePackages([{ command: "rpmbuild", package: "rpm" }]);
  const work = mkdtempSync(join(tmpdir(), "pulumi-mesos-rpm-"));
  try {
    const tree = join(work, "tree");
    mkdirSync(tree);
    await fill(tree);
    const files = (await run("find", [tree, "!", "-type", "d", "-printf", '"/%P"\\n'])).stdout;
    const tags = { Name: name, Version: version, Release: 1, Summary: summary, License: "Apache-2.0", BuildArch: architecture, Requires: requires, AutoReqProv: "no" };
    const header = Object.entries(tags).filter(([, value]) => value !== "").map(([tag, value]) => `${tag}: ${value}\n`);
    writeFileSync(join(work, "spec"), `${header.join("")}%description\n${summary}\n%install\ncp -a "${tree}/." %{buildroot}\n%files\n${files}`);
    const file = `${name}-${version}-1.${architecture}.rpm`;
    // The files stay as they are: nothing is stripped or compiled.
    const macros = { _topdir: work, _dbpath: work, _rpmdir: dir, _rpmfilename: file, _binary_payload: "w1.gzdio", _build_id_links: "none", __os_install_post: "%{nil}" };
    await run("rpmbuild", ["-bb", "--quiet", ...Object.entries(macros).flatMap((macro) => ["--define", macro.join(" ")]), join(work, "spec")]);
    return join(dir, file);
  } finally {
    rmSync(work, { recursive: true, force: true });
  }
}

/**
 * Packs the files of a Debian package. Its dependencies must have the same names on both systems, unless `changes` replaces them.
 * @param {{name?: string, requires?: string}} changes
 */
export async function convertToRpm(deb, dir, changes = {}) {
  const format = "${Package}\n${Version}\n${Architecture}\n${Depends}\n${Description}";
  const [name, version, architecture, requires, summary] = (await run("dpkg-deb", ["-W", "--showformat", format, deb])).stdout.split("\n");
  const header = { name, version: version.replace(/^\d+:|-.*$/g, ""), summary, requires, architecture: architecture === "all" ? "noarch" : "x86_64" };
  return buildRpm({ ...header, ...changes }, dir, (tree) => run("dpkg-deb", ["-x", deb, tree]));
}
