/** What holds for a workload on every site. The plugin needs it too, and must not load schemas, planners and templates. */
import { Registry } from "../../common/registry";
import type { ServiceKind } from "../../common/serviceKind";

export interface SecretTraits {
    readonly name: RegExp;
    /** What happens when it is replaced, in one line. @default - everything that uses it gets the new one */
    readonly renewal?: string;
    /** Replacing it moves or loses running tasks, or locks out clients, so `secrets.generation` leaves it. @default false */
    readonly isHeldByTasks?: true;
    /** Hosts keep it in a file with one entry in each line. @default false */
    readonly isOneLine?: true;
    /** Older sites lack it, and no service needs another's copy, so `adopt` can leave it to the next `up`. @default false */
    readonly mayBeAbsent?: true;
    /** Why a value from the stack's configuration cannot be used, as in "has fewer than 24 characters". @default - all can */
    readonly findFault?: (value: string) => string | undefined;
}

export interface WorkloadTraits {
    /** Its services on hosts, by the names that it adds to `SchedulerKinds` and `AccessKinds`. */
    readonly kinds: Readonly<Record<string, ServiceKind>>;
    /** The package of its program, which runs on Node.js. */
    readonly program: string;
    /** @default - none of its secrets is special */
    readonly secrets?: readonly SecretTraits[];
    /** How to shorten its part of a stack file that is too large. @default - that part is always short */
    readonly sizeAdvice?: string;
}

export const workloadTraits = new Registry<WorkloadTraits>("workloads/traits");

export const findSecretTraits = (name: string): SecretTraits | undefined =>
    workloadTraits
        .list()
        .flatMap(({ secrets = [] }) => secrets)
        .find((traits) => traits.name.test(name));
