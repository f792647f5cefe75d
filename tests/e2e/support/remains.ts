import { on } from "./hosts";

/** What of the site's services is left on a host. A package may have units of its own, which stay disabled. */
export async function remains(host: string): Promise<Record<string, string>> {
    const text = await on(
        host,
        `echo "units=$(find /etc/systemd/system ! -type d | grep -E '/(mesos|zookeeper|pulumi-mesos-(cleaner|firewall))' | tr '\\n' ' ')"
         echo "processes=$( (pgrep -l 'mesos|java'; pgrep -lf 'mesos_[c]leaner') | tr '\\n' ' ')"
         echo "files=$( (find /etc/mesos /etc/zookeeper/conf -type f; nft list tables | grep pulumi_mesos) 2>/dev/null | tr '\\n' ' ')"`,
    );
    return Object.fromEntries(
        text
            .trim()
            .split("\n")
            .map((line) => [line.split("=")[0] ?? "", line.split("=")[1] ?? ""]),
    );
}
