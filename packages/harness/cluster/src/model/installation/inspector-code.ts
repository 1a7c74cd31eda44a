// Makes development code open Node's inspector. The request is part of the code's file, so it lasts
// through restarts, ends with the next deployment, and needs no support from the node's launcher.
import { builtinPrograms } from '@corral/kit';
import { readCode, splitAtSourceMap } from './code-files.js';

/** Not 9229, which belongs to the daemon's relay and to the user's other programs. */
export const inspectorPort = 9228;

const importPrefix = `\nimport 'data:text/javascript,import { open } from "node:inspector"; `;

/** The programs of one node share an address, so each service has its own port. etcd2 is the first. */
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
 * An import runs before the rest of the module, even from its end, where it shifts no line of the
 * source map. The condition keeps the inspector closed when the harness imports the code as a library.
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
