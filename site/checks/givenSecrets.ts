/** Passwords from the stack's configuration that their readers cannot take, however they are written. */
import { formatCommand } from "../../common/commandText";
import { type Issue, makeIssue } from "../../common/issue";
import { zookeeperSecret } from "../plan/principals";
import type { SecretPlan } from "../plan/types";
import { findSecretTraits } from "../workloads/traits";

/** From Mesos' zookeeper/url.hpp, and Marathon's ZookeeperConf.scala and HttpModule.scala. None of them has an escape. */
const separators: Readonly<Record<string, readonly [character: string, reason: string]>> = {
    [zookeeperSecret]: ["/", "Mesos reads as the start of the path in a zk:// address"],
    "marathon-zookeeper": ["@", "Marathon reads as the end of the login in a zk:// address"],
    "metronome-zookeeper": ["@", "Metronome reads as the end of the login in a zk:// address"],
    "marathon-http": [":", "Marathon reads as the end of the user's name"],
};

/** Secrets that hosts keep in files with one entry in each line. */
const isOneLine = (name: string): boolean =>
    name in separators || name.endsWith("-keystore") || findSecretTraits(name)?.isOneLine === true;

function findFault({ name, format }: SecretPlan, value: string): string | undefined {
    if ((isOneLine(name) || format !== undefined) && /[\r\n]/.test(value)) return "contains a line break";
    if (format === "login" && value !== "" && !/^[^:]+:./.test(value)) return "is not of the form USER:PASSWORD";
    const fault = findSecretTraits(name)?.findFault?.(value);
    if (fault !== undefined) return fault;
    const [character, reason = ""] = separators[name] ?? [];
    return character !== undefined && value.includes(character)
        ? `contains "${character}", which ${reason}`
        : undefined;
}

/** The messages never contain a value. */
export function checkGivenSecrets(
    secrets: readonly SecretPlan[],
    readValue: (name: string) => string | undefined,
): Issue[] {
    return secrets.flatMap((secret) => {
        const { name, format } = secret;
        const value = readValue(name);
        const fault = value === undefined ? undefined : findFault(secret, value);
        const fix =
            format === undefined
                ? `set a valid password: ${formatCommand("config set")} --secret ${name}; or have one generated: ${formatCommand("config rm")} ${name}`
                : `set it again: ${formatCommand("config set")} --secret ${name}`;
        return fault === undefined
            ? []
            : [makeIssue("SECRET_VALUE", name, `this secret of the stack's configuration ${fault}`, { fix })];
    });
}
