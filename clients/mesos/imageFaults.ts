/** The images and the versions of Docker that Mesos cannot use, with the remedies. */

export const NEW_DOCKER_FIX =
    "move the pool to clusterd (docs/runbooks/clusterd.md), or install and hold Docker 25 or older (docs/recipes.md#run-apps-with-docker)";

export const CONVERT_IMAGE_FIX =
    "convert the image with `skopeo copy --format v2s2 docker://IMAGE docker://COPY`, and use the copy (docs/recipes.md#convert-an-oci-image)";

/** By a task's last message. Those are from src/docker/docker.cpp and src/uri/fetchers/docker.cpp of both flavours. */
export const imageFaults: readonly (readonly [RegExp, { readonly text: string; readonly fix: string }])[] = [
    [
        /Unable to find 'ContainerConfig\.(Entrypoint|Env)'/,
        { text: "Apache Mesos starts no task with Docker 26 or later", fix: NEW_DOCKER_FIX },
    ],
    [
        /Unable to find 'ContainerConfig- and Config\.Entrypoint'/,
        {
            text: "with Docker 29 or later, this clusterd needs an entrypoint in the image",
            fix: "upgrade to clusterd 1.11.0-0.9.0, or add an `ENTRYPOINT` to the image",
        },
    ],
    [
        /Unable to find 'ContainerConfig\/Config\.Env'/,
        {
            text: "with Docker 29 or later, clusterd needs an environment variable in the image",
            fix: "add one to the image, such as `ENV PATH=/usr/bin:/bin`",
        },
    ],
    [
        /Unsupported manifest MIME type/,
        {
            text: "the image is in the OCI format or is a list of images, which the Mesos containerizer cannot pull",
            fix: CONVERT_IMAGE_FIX,
        },
    ],
    [
        /'404 Not Found' when trying to get the manifest/,
        {
            text: "the image is in the OCI format, which the Mesos containerizer cannot pull, or it does not exist",
            fix: `\`pulumi-mesos preview\` shows which is the case; for an OCI image, ${CONVERT_IMAGE_FIX}`,
        },
    ],
];
