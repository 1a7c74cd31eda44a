// The scenario language, in which a script drives a cluster of Raft cores step by step.
export { ScriptError } from './args.js';
export { runCommand, settings } from './commands.js';
export { Scenario } from './scenario.js';
export { runScript } from './script.js';
