// Makes development code open Node's inspector. The request is part of the code's file, so it lasts
// through restarts, ends with the next deployment, and needs no support from the node's launcher.
import { readCode, splitAtSourceMap } from './code-files.js';

/** Not 9229, which belongs to the daemon's relay and to the user's other programs. */
export const inspectorPort = 9228;

const importPrefix = `\nimport 'data:text/javascript,import { open } from "node:inspector"; `;

/** An import runs before the rest of the module, even from its end, where it shifts no line of the source map. */
export function withInspector(text: string, host: string): string {
  const [code, sourceMap] = splitAtSourceMap(text);
  return `${code}${importPrefix}open(${inspectorPort}, "${host}");';${sourceMap}`;
}

export function opensInspector(dir: string, program: string): boolean {
  return readCode(dir, program)?.includes(importPrefix) === true;
}
