/**
 * A model of Pulumi's engine, for thousands of runs: the real one takes seconds for each. It follows step_generator.go in what matters
 * here: a replacement first deletes the resources that need a new one too, and after an error no further step begins.
 */
import type { RegisterResourceRequest } from "@pulumi/pulumi/proto/resource_pb";
import type { RecordedResource } from "../../../clients/pulumiState";
import { nameOf } from "../../../clients/pulumiUrn";
import { UserError } from "../../../common/errors";
import { UNKNOWN } from "../../../common/json";
import type { Fact } from "../../../provider/facts";
import { type Context, InitError, type State } from "../../../provider/resources/resource";
import { decodeStruct } from "../../../provider/structs";
import type { Properties } from "../../../provider/wire";
import type { Plugins } from "./plugins";

export interface Recorded extends RecordedResource {
    readonly id: string;
    readonly inputs: Properties;
    readonly outputs: Properties;
    /** URNs by input. */
    readonly sources: Record<string, string[]>;
    readonly trigger: unknown;
    /** The next run reads and updates it. */
    readonly isIncomplete?: boolean;
}

export interface RunOptions {
    readonly isPreview?: boolean;
    readonly refreshes?: boolean;
    /** The program cannot read the state. */
    readonly hidesState?: boolean;
    /** Names of resources, as for `--replace`. */
    readonly replaces?: readonly string[];
}

type Goal = Omit<Recorded, "id" | "outputs">;

class Cancelled extends Error {}

export class Engine {
    public readonly errors: string[] = [];
    public readonly facts: Fact[] = [];
    /** What has changed, e.g. "delete agent-w1". */
    public readonly steps: string[] = [];
    /** By the names of resources. A saved plan has them too. */
    public readonly dependencies: Record<string, string[]> = {};
    public running = 0;
    private readonly declared = new Set<string>();

    public constructor(
        private readonly state: Map<string, Recorded>,
        /** Replaced resources, which the next run that gets to its end deletes. */
        private readonly superseded: Recorded[],
        private readonly plugins: Plugins,
        private readonly options: RunOptions,
    ) {}

    /** Never resolves after an error: the program is then ended. */
    public async attempt<T>(work: () => Promise<T>): Promise<T> {
        this.running++;
        try {
            return await work();
        } catch (error) {
            if (!(error instanceof Cancelled))
                this.errors.push(error instanceof TypeError ? `bug: ${error.stack}` : (error as Error).message);
        } finally {
            this.running--;
        }
        return new Promise(() => undefined);
    }

    public async refresh(): Promise<void> {
        const due = [...this.state.values()].filter(
            (old) => !old.pendingReplacement && (this.options.refreshes === true || old.isIncomplete),
        );
        await Promise.all(
            due.map(async (old) => {
                const found = await this.plugins
                    .findType(old.type)
                    .read(old.id, old.inputs, old.outputs, this.contextOf(old.urn));
                if (found === undefined) this.state.delete(old.urn);
                else this.state.set(old.urn, { ...old, inputs: found.inputs ?? old.inputs, outputs: found.outputs });
            }),
        );
    }

    public async register(urn: string, request: RegisterResourceRequest): Promise<State> {
        const goal: Goal = {
            urn,
            type: request.getType(),
            parent: request.getParent(),
            provider: request.getProvider(),
            inputs: decodeStruct(request.getObject()).value,
            sources: {},
            trigger: request.getReplacementTrigger()?.toJavaScript() ?? null,
        };
        request.getPropertydependenciesMap().forEach((urns, key) => (goal.sources[key] = urns.getUrnsList()));
        this.declared.add(urn);
        this.dependencies[nameOf(urn)] = request.getDependenciesList().map(nameOf).sort();
        const type = this.plugins.findType(goal.type);
        const old = this.state.get(urn)?.pendingReplacement ? undefined : this.state.get(urn);
        const ignored = Object.entries(old?.inputs ?? {}).filter(([key]) =>
            request.getIgnorechangesList().includes(key),
        );
        const inputs = { ...goal.inputs, ...Object.fromEntries(ignored) };
        const checked = await type.check(inputs, old?.inputs, this.contextOf(urn));
        const [failure] = Array.isArray(checked) ? checked : checked.failures;
        if (failure !== undefined) throw new Error(failure.reason);
        if (old === undefined) return this.apply(goal);
        const { changes, replaces = [], deleteBeforeReplace } = type.diff(old.inputs, inputs, this.contextOf(urn));
        const isTriggered = goal.trigger !== null && old.trigger !== null && goal.trigger !== old.trigger;
        // A certificate has the name of its server.
        const isNamed = this.options.replaces?.includes(nameOf(urn)) === true && !urn.includes(":Certificate::");
        if (replaces.length > 0 || isTriggered || isNamed) {
            if (!deleteBeforeReplace && !request.getDeletebeforereplace()) {
                const successor = await this.apply(goal);
                this.superseded.push(old);
                return successor;
            }
            for (const resource of this.listCondemned(old).reverse()) {
                await this.delete(resource);
                this.state.set(resource.urn, { ...resource, pendingReplacement: true });
            }
            return this.apply(goal);
        }
        if (changes.length > 0 || old.isIncomplete) return this.apply({ ...goal, inputs }, old);
        return this.record({ ...old, ...goal, inputs });
    }

    public async deleteUndeclared(): Promise<void> {
        await Promise.all(this.superseded.splice(0).map((resource) => this.delete(resource)));
        for (const resource of [...this.state.values()].reverse().filter(({ urn }) => !this.declared.has(urn))) {
            await this.delete(resource);
            this.state.delete(resource.urn);
        }
    }

    private contextOf(urn: string): Context {
        const { outputs, isIncomplete } = this.state.get(urn) ?? {};
        return {
            urn,
            name: nameOf(urn),
            outputs,
            isIncomplete,
            log: (_severity, _message, fact) => fact && this.facts.push(fact),
        };
    }

    private record(resource: Recorded): Recorded {
        this.state.set(resource.urn, resource);
        return resource;
    }

    private listCondemned(root: Recorded): Recorded[] {
        const condemned = [root];
        for (const { urn } of condemned)
            for (const other of this.state.values()) {
                const keys = Object.keys(other.sources).filter((key) => other.sources[key]?.includes(urn));
                if (keys.length === 0 || condemned.includes(other)) continue;
                const after = { ...other.inputs, ...Object.fromEntries(keys.map((key) => [key, UNKNOWN])) };
                if (
                    this.plugins.findType(other.type).diff(other.inputs, after, this.contextOf(other.urn)).replaces
                        ?.length
                )
                    condemned.push(other);
            }
        return condemned;
    }

    private async delete({ urn, type, id, inputs, outputs, pendingReplacement }: Recorded): Promise<void> {
        if (this.errors.length > 0) throw new Cancelled();
        if (pendingReplacement) return;
        if (!this.options.isPreview) await this.plugins.findType(type).delete(id, inputs, outputs, this.contextOf(urn));
        this.steps.push(`delete ${nameOf(urn)}`);
    }

    /** Records failed and pending changes as provider/server.ts does. */
    private async apply(goal: Goal, old?: Recorded): Promise<State> {
        if (this.errors.length > 0) throw new Cancelled();
        const { isPreview = false } = this.options;
        const [type, context] = [this.plugins.findType(goal.type), this.contextOf(goal.urn)];
        try {
            const { id, outputs, pending } = await (old
                ? type.update(old.id, old.inputs, goal.inputs, isPreview, context)
                : type.create(goal.inputs, isPreview, context));
            this.steps.push(`${old ? "update" : "create"} ${nameOf(goal.urn)}`);
            return this.record({
                ...goal,
                id,
                outputs,
                inputs: pending?.applied ?? goal.inputs,
                isIncomplete: pending !== undefined,
            });
        } catch (error) {
            const unfinished = { initErrors: [String(error)], isIncomplete: true };
            if (error instanceof InitError) this.record({ ...goal, ...error.state, ...unfinished });
            else if (old && error instanceof UserError && error.mayHaveChanged) this.record({ ...old, ...unfinished });
            throw error;
        }
    }
}
