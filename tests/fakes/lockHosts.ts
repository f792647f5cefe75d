/** An `ssh` that connects to nothing: it runs the real program of the site's lock here, in a folder for each address. */
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { START_MARK } from "../../clients/ssh/command";
import { LEASE_SEC } from "../../provider/lock/share";

/**
 * A file `ADDRESS.down` in the folder refuses connections, and `ADDRESS.pid` has the process of the last one. The usual lease
 * lasts an hour here, so that a slow machine does not end it.
 *
 * @param otherwise Bash code for all other commands, which have `$address`
 */
export function writeLockSsh(folder: string, otherwise = ""): void {
    const script = `#!/bin/bash
[[ " $* " = *" -G "* ]] && exit 0
address=\${@: -2:1}
if [ ! -e "${folder}/$address.down" ]; then
    echo ${START_MARK}
    IFS= read -r -N 80 start
    if [[ $start = *"share of the site's lock"* ]]; then
        IFS= read -r rest
        rest=\${rest/, ${LEASE_SEC})/, 3600)}
        echo $$ >"${folder}/$address.pid"
        exec python3 -S -c 'import json, sys; exec(json.loads(sys.argv[1]))' "$start\${rest/\\/run\\/pulumi-mesos-lock/${folder}/$address}"
    fi
    ${otherwise}
fi
echo "ssh: connect to host $address port 22: Connection refused" >&2
exit 255
`;
    mkdirSync(folder, { recursive: true });
    writeFileSync(join(folder, "ssh"), script, { mode: 0o755 });
}
