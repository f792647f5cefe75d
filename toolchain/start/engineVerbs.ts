/** The contents of bin/verbs/engine.js. Every `up` needs both modules, and each would otherwise load the site's schemas for itself. */
export * from "../../cli/lock/command";
export * from "../../cli/passThrough";
