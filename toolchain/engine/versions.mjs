// Versions of the engine and its plugins.
import { readFileSync } from "node:fs";

const goModule = readFileSync(new URL("../core/go.mod", import.meta.url), "utf8");

/** The version that is downloaded or built, as `pulumi version` prints it without the "v". */
export const pulumiVersion = /pulumi\/pkg\/v3 v(\S+)/.exec(goModule)[1];

/** The oldest installed engine that is used. */
export const oldestInstalled = "3.229.0";

/** Commands that we advise and that engine lacks, with the first version that has them. */
export const laterCommands = new Map([["stack migrate", "3.253.0"]]);

/** The oldest Go that compiles the engine. */
export const goVersion = /^go (\S+)$/m.exec(goModule)[1];

/**
 * Plugins by name. `published` is the release that an official engine gets. A plugin built here has the number `built`: the same only if
 * it behaves like the published one.
 */
export const plugins = {
  // The first release on version 3.4.0 of the Terraform provider, which openstack/go.mod has too. The npm package is older: its own
  // version would select a plugin that refuses what the program sends. components/openstack/project.ts names the same version.
  openstack: { published: "5.4.0", built: "5.4.0" },
  // The one built here lacks remote commands, assets and archives. A published 1.2.1 beside it is preferred.
  command: { published: "1.2.1", built: "1.2.2-local" },
};

/** Compares dotted versions: negative, zero or positive. */
export function compareVersions(a, b) {
  const [x, y] = [a, b].map((v) => v.replace(/^(v|go)/, "").split(/[.-]/).map((n) => Number.parseInt(n, 10) || 0));
  for (let i = 0; i < Math.max(x.length, y.length); i++) if ((x[i] ?? 0) !== (y[i] ?? 0)) return (x[i] ?? 0) - (y[i] ?? 0);
  return 0;
}
