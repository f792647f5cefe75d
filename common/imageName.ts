/** Names of container images, as `docker pull` takes them. */

const NAME =
    /^(?:((?:localhost|[\w-]+(?:\.[\w-]+)+)(?::\d{1,5})?|[\w-]+:\d{1,5})\/)?([a-z\d]+(?:(?:[./]|__?|-+)[a-z\d]+)*)(?::(\w[\w.-]{0,127}))?$/;

/** Whether the text is `[REGISTRY/]REPOSITORY[:TAG]`. */
export const isImageName = (text: string): boolean => NAME.test(text) && URL.canParse(locateImage(text).url);

export interface ImageLocation {
    /** Of the repository in the registry's API, e.g. `https://registry-1.docker.io/v2/library/debian`. */
    readonly url: string;
    readonly tag: string;
}

/** A name without a registry refers to Docker Hub. */
export function locateImage(name: string): ImageLocation {
    const [, registry = "docker.io", repository = "", tag = "latest"] = NAME.exec(name) ?? [];
    if (!/^(index\.)?docker\.io$/.test(registry)) return { url: `https://${registry}/v2/${repository}`, tag };
    return { url: `https://registry-1.docker.io/v2/${repository.includes("/") ? "" : "library/"}${repository}`, tag };
}

/**
 * Where the Mesos containerizer looks for the manifest of an image (registry_puller.cpp, and src/docker/spec.cpp for the scheme).
 *
 * @param name may end in `@DIGEST`
 * @param defaultRegistry the agent's flag `docker_registry`
 * @returns undefined if the name is not valid, or the agent takes its images from archives
 */
export function locateMesosImage(
    name: string,
    defaultRegistry = "https://registry-1.docker.io",
): { readonly url: string; readonly registry: string } | undefined {
    const [tagged = "", digest] = name.split(/@(?=sha\d+:[\da-f]+$)/);
    const [, scheme, defaultHost = ""] = /^(https?):\/\/([^/]+)/.exec(defaultRegistry) ?? [];
    if (scheme === undefined || !isImageName(tagged)) return undefined;
    const [, named, repository = "", tag = "latest"] = NAME.exec(tagged) ?? [];
    const registry = named ?? defaultHost;
    const manifest = `manifests/${digest ?? tag}`;
    if (/^((index|registry-1)\.)?docker\.io$/.test(registry))
        return { url: `${locateImage(`docker.io/${repository}`).url}/${manifest}`, registry: "docker.io" };
    const isPlain = named === undefined ? scheme === "http" : /:80$|^(localhost|127\.0\.0\.1):(?!443$)/.test(named);
    return { url: `${isPlain ? "http" : "https"}://${registry}/v2/${repository}/${manifest}`, registry };
}
