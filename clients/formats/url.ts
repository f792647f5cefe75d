/** Text in URLs. */

/** Encodes a path whose names may contain `#`, `?` or `%`. Slashes separate the names. */
export const encodeUrlPath = (path: string): string => path.split("/").map(encodeURIComponent).join("/");
