/** A substitute that loads the module when one of its exports is first used. */
export function lazily(real: () => object): object {
    return new Proxy(
        {},
        {
            // The import helpers of compilers read this first. With true, they use the module unchanged.
            get: (_, key): unknown => (key === "__esModule" ? true : Reflect.get(real(), key)),
            has: (_, key) => Reflect.has(real(), key),
        },
    );
}
