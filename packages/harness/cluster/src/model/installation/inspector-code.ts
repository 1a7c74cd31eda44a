// Makes development code open Node's inspector, by adding a statement to the code's file. The inspector
// therefore opens again after each restart until the next deployment replaces the file, and the node's
// launcher needs no support for it.
import { builtinPrograms } from '@corral/kit';
import { readCode, splitAtSourceMap } from './code-files.js';

/**
 * The inspector port of etcd2. Node's default port, 9229, is left to the daemon's relay and to the user's
 * other programs.
 */
export const inspectorPort = 9228;

const importPrefix = `\nimport 'data:text/javascript,import { open } from "node:inspector"; `;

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
 */
export function withInspector(text: string, host: string, program: string): string {
  const [code, sourceMap] = splitAtSourceMap(text);
  const condition = `String(process.argv[1]).endsWith("/${program}.mjs")`;
  return `${code}${importPrefix}if (${condition}) open(${findInspectorPort(program)}, "${host}");';${sourceMap}`;
}

export function withoutInspector(text: string): string {
  const [code, sourceMap] = splitAtSourceMap(text);
  const index = code.lastIndexOf(importPrefix);
  return index < 0 ? text : `${code.slice(0, index)}${sourceMap}`;
}

export function opensInspector(dir: string, program: string): boolean {
  return readCode(dir, program)?.includes(importPrefix) === true;
}
