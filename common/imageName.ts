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
