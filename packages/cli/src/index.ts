// Exports the CLI as a library, for tests and for programs that embed it.
export { runCommand } from './program.js';
export { stateHome } from './context/context.js';
export type { Context, Streams } from './context/context.js';
export { describeTerminal } from './context/terminal.js';
export type { Terminal } from './context/terminal.js';
