// Makes development code open Node's inspector, by adding a statement to the code's file. The inspector
// therefore opens again after each restart until the next deployment replaces the file, and the node's
// launcher needs no support for it.
import { builtinPrograms, ownerPipeVariable } from '@corral/kit';
import { readCode, splitAtSourceMap } from './code-files.js';

/**
 * The inspector port of etcd2. Node's default port, 9229, is left to the daemon's relay and to the user's
 * other programs.
 */
export const inspectorPort = 9228;

const importPrefix = `\nimport 'data:text/javascript,import { open } from "node:inspector"; `;

/** The status text of a unit whose program is waiting for a debugger. */
export const waitingStatus = 'waiting for a debugger';
/** One week. A developer may stay in the start-up code for far longer than a unit's TimeoutStartSec=. */
const startTimeoutUs = 7 * 24 * 3600 * 1_000_000;
/** Defines `notify`, which sends sd_notify(3) messages to the program's owner, as `connectToOwner` does. */
const notifyDefinition = [
  'const { spawnSync } = await import("node:child_process");',
  'const { writeSync } = await import("node:fs");',
  `const { NOTIFY_SOCKET: socket, ${ownerPipeVariable}: pipe } = process.env;`,
  'const notify = (...lines) => {',
  'if (pipe) writeSync(Number(pipe), [...lines, ""].join(String.fromCharCode(10)));',
  'if (socket) spawnSync("systemd-notify", lines);',
  '};',
].join(' ');

/**
 * Returns the inspector port of `program`. The programs of one node share an address, so each service has its
 * own port. The ports count down from `inspectorPort`, starting with etcd2.
 */
export function findInspectorPort(program: string): number {
  const services = builtinPrograms.filter(
    (entry) => 'dev' in entry && entry.dev.renewal.by === 'unit',
  );
  return (
    inspectorPort -
    Math.max(
      0,
      services.findIndex(({ name }) => name === program),
    )
  );
}

/**
 * Appends an import statement that opens the inspector. An import runs before the rest of the module wherever
 * it stands, and at the end it shifts no line of the source map. The inspector opens only if the code runs as
 * a program, and not when the harness imports it as a library.
 *
 * With `waitsForDebugger`, the statement waits for a debugger and then pauses, like `node --inspect-brk`.
 */
export function withInspector(
  text: string,
  host: string,
  program: string,
  waitsForDebugger = false,
): string {
  const [code, sourceMap] = splitAtSourceMap(text);
  const condition = `String(process.argv[1]).endsWith("/${program}.mjs")`;
  const address = `${findInspectorPort(program)}, "${host}"`;
  const statement = waitsForDebugger
    ? [
        `{ ${notifyDefinition}`,
        `notify("EXTEND_TIMEOUT_USEC=${startTimeoutUs}", "STATUS=${waitingStatus}");`,
        `open(${address}, true); notify("STATUS="); debugger; }`,
      ].join(' ')
    : `open(${address});`;
  return `${code}${importPrefix}if (${condition}) ${statement}';${sourceMap}`;
}

export function withoutInspector(text: string): string {
  const [code, sourceMap] = splitAtSourceMap(text);
  const index = code.lastIndexOf(importPrefix);
  return index < 0 ? text : `${code.slice(0, index)}${sourceMap}`;
}

export function opensInspector(dir: string, program: string): boolean {
  return readCode(dir, program)?.includes(importPrefix) === true;
}
