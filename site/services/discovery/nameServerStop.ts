/** Keeps a look-up from missing two name servers that restart in turn. */
import { renderTemplate } from "../../render/templates";
import { managedDirectory, managedFile } from "../../plan/files";
import type { HostSpec } from "../../plan/types";

/** A drop-in, which takes effect without a restart. The only name server of a site needs none. */
export function planDelayedStop(unit: string, serverCount: number): Pick<HostSpec, "directories" | "files"> {
    if (serverCount < 2) return { directories: {}, files: {} };
    const folder = `/etc/systemd/system/${unit}.d`;
    return {
        directories: { [folder]: managedDirectory() },
        files: { [`${folder}/stop.conf`]: managedFile(renderTemplate("name-server-stop.conf", {})) },
    };
}
