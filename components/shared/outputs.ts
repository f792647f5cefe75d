/** Waits for Outputs and resources. The SDK has the means for that, but leaves some of them out of its types. */
import * as pulumi from "@pulumi/pulumi";

interface SettlingOutput<T> {
    promise(): Promise<T>;
    readonly isKnown: Promise<boolean>;
}

const settling = <T>(output: pulumi.Output<T>): SettlingOutput<T> => output as unknown as SettlingOutput<T>;

/** @returns undefined if a preview cannot know the value */
export async function resolveOutput<T>(output: pulumi.Output<T>): Promise<T | undefined> {
    const value = await settling(output).promise();
    return (await settling(output).isKnown) ? value : undefined;
}

/**
 * Resolves when the engine has created or updated the resource.
 *
 * @throws {Error} if that failed; the engine then also ends the run
 */
export async function waitForRegistration({ urn }: pulumi.Resource): Promise<void> {
    await settling(urn).promise();
}

/** For `dependsOn`: delays a resource without a dependency in the state. */
export async function waitWithoutDependency(promise: Promise<void>): Promise<pulumi.Input<pulumi.Resource>[]> {
    await promise;
    return [];
}

/** A resource that takes the result as an input waits for the resources, and depends on them. */
export function withDependencies<T>(value: T, resources: readonly pulumi.Resource[]): pulumi.Output<pulumi.Unwrap<T>> {
    return pulumi.all(resources.map(({ urn }) => urn)).apply(() => pulumi.output(value));
}

/** Makes `dependsOn: [component]` wait for a resource that has another parent. */
export function countAsChild(component: pulumi.ComponentResource, resource: pulumi.Resource): void {
    const family = component as unknown as { __childResources?: Set<pulumi.Resource> };
    (family.__childResources ??= new Set()).add(resource);
}
