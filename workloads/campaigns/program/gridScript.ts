/** The script around `task.sh` for campaigns with credentials, XRootD or `requires.onWorkers`. */
import { quoteForShell } from "../../../common/formats/shell";
import { credentialName } from "./credentials";
import { isStorageUrl, type Work } from "./settings";
import { formatTaskWait } from "./workerPaths";

export const GRID_SCRIPT = "_grid.sh";
/** Suffix of the file that stands for a remote input, and contains its URL. */
export const URL_SUFFIX = ".url";
/** Suffix of the file that stands for an uploaded result: `SHA256 BYTES URL`. No `extension` can contain an underscore. */
export const RECEIPT_SUFFIX = "_uploaded";

export const needsGridScript = (work: Work): boolean =>
    (work.credentials ?? []).length > 0 ||
    work.upload !== undefined ||
    work.requires.onWorkers !== undefined ||
    (work.kind === "validation" && work.inputs.some(isStorageUrl));

/**
 * Usage: `_grid.sh keep|upload ARGUMENTS_OF_TASK_SH`. A failed transfer fails the task. With `--posc`, the server discards incomplete files.
 * @param run name of the run's folder
 */
export function formatGridScript({ credentials = [], upload, requires }: Work, run: string): string {
    const exports = credentials.map((credential) => {
        const name = credentialName(credential);
        return `chmod 600 ${name} && export ${credential.variable}="$PWD/${name}"\n`;
    });
    const target = upload === undefined ? "" : `${upload.replace(/\/$/, "")}/${run}`;
    return `#!/bin/sh
${exports.join("")}action=$1; shift
log=$2 output=$3 began=$(date +%s.%N)
mkdir -p "\${log%/*}"
${requires.onWorkers === undefined ? "" : formatTaskWait(requires.onWorkers)}copy() {
    errors=$(xrdcp --nopbar --force "$@" 2>&1) && return
    status=$?
    # The last line of task.sh reports success.
    [ ! -s "$log" ] || sed -i '$d' "$log"
    printf 'xrdcp %s failed: %s\\n' "$*" "$errors" >>"$log"
    printf '{"host":"%s","began":%s,"ended":%s,"status":%s}\\n' "$(hostname)" "$began" "$(date +%s.%N)" "$status" >>"$log"
    rm -f "$output"
    exit $status
}
for argument; do
    case $argument in in/*) [ ! -f "$argument${URL_SUFFIX}" ] || copy "$(cat "$argument${URL_SUFFIX}")" "$argument" ;; esac
done
sh task.sh "$@" || exit
[ "$action" = upload ] || exit 0
url=${quoteForShell(target)}/\${output##*/}
digest=$(sha256sum <"$output") || exit
copy --posc --path "$output" "$url"
echo "\${digest%% *} $(wc -c <"$output") $url" >"$output"${RECEIPT_SUFFIX}
rm "$output"
`;
}
