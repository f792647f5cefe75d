/** Waits for Outputs of the SDK, which has the methods for it but leaves them out of its types. */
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
