/**
 * Jest's runtime, which compiles a module once for all test files of a worker.
 *
 * Every test file still runs modules of its own, in a context of its own; what they share is V8's compiled code. Jest compiles
 * zod, yaml and the rest anew for each file, which takes longer than most tests.
 */
const { Script } = require("node:vm");
const { default: Runtime } = require("jest-runtime");

/** By file name; a file whose text has changed (another transform, watch mode) is compiled again. */
const compiled = new Map();

function scriptOf(source, filename, parameters) {
    const before = compiled.get(filename);
    if (before?.source === source) return before.script;
    const head = `(function (${parameters.join(", ")}) {`;
    const script = new Script(`${head}${source}\n})`, { filename, columnOffset: -head.length });
    compiled.set(filename, { source, script });
    return script;
}

module.exports = class extends Runtime {
    constructor(...args) {
        super(...args);
        const { executor, _environment: environment } = this;
        const compile = executor.compile.bind(executor);
        executor.compile = (source, filename) => {
            const context = environment.getVmContext();
            if (context === null) return null;
            try {
                return scriptOf(source, filename, executor.injectedModuleParameters).runInContext(context);
            } catch {
                // Jest says best what is wrong with a text.
                return compile(source, filename);
            }
        };
    }

    teardown() {
        // Pulumi's SDK makes one in each test file. Until it is disabled, it slows down every promise of this worker's later files.
        this._environment.global?.asyncLocalStorage?.disable();
        super.teardown();
    }
};
