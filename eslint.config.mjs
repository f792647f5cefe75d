import js from "@eslint/js";
import jsdoc from "eslint-plugin-jsdoc";
import tseslint from "typescript-eslint";

export default tseslint.config(
    // The example program is compiled against the installed package (tests/package).
    { ignores: ["bin/", "node_modules/", "schema/", "lab-work/", "examples/components/", "examples/program/"] },
    js.configs.recommended,
    {
        files: ["**/*.ts"],
        extends: [tseslint.configs.strictTypeChecked, jsdoc.configs["flat/contents-typescript-error"]],
        languageOptions: { parserOptions: { projectService: true } },
        rules: {
            "@typescript-eslint/restrict-template-expressions": ["error", { allowNumber: true, allowBoolean: true }],
            "@typescript-eslint/no-confusing-void-expression": "off",
            "@typescript-eslint/naming-convention": [
                "error",
                { selector: "typeLike", format: ["PascalCase"] },
                { selector: ["function", "parameter"], format: ["camelCase"], leadingUnderscore: "allow" },
            ],
            "jsdoc/informative-docs": "off",
            "jsdoc/match-description": "off",
        },
    },
    {
        files: ["cli/**/*.ts", "operations/**/*.ts"],
        rules: {
            "no-restricted-syntax": [
                "error",
                {
                    selector: "Literal[value=/pulumi\\.mjs$/], ImportSpecifier[imported.name='runPulumi']",
                    message: "Only stack/ starts the engine: use PulumiStack, or deploy() for a change.",
                },
            ],
        },
    },
    {
        files: ["**/*.js", "**/*.cjs"],
        languageOptions: {
            sourceType: "commonjs",
            globals: {
                require: "readonly",
                module: "writable",
                process: "readonly",
                setInterval: "readonly",
                __dirname: "readonly",
            },
        },
    },
    {
        files: ["**/*.mjs"],
        languageOptions: {
            globals: {
                process: "readonly",
                console: "readonly",
                setTimeout: "readonly",
                clearTimeout: "readonly",
                fetch: "readonly",
                Buffer: "readonly",
                URL: "readonly",
                AbortSignal: "readonly",
                AbortController: "readonly",
                setInterval: "readonly",
                clearInterval: "readonly",
                performance: "readonly",
            },
        },
    },
);
