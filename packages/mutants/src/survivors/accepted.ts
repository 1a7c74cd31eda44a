// The file of changes that no test notices and that are right so, each with the reason. It has the form in which
// the command prints survivors, so one copies them and writes why:
//
//   packages/raft/src/log.ts
//     the line
//       the text -> what stands there instead
//         why it changes nothing
//
// Where a file has the line more than once, each of them that survives needs a reason of its own.
import { readFileSync } from 'node:fs';
import type { ChangeInFile } from './survey.js';

/** Where a change is, whatever its number and that of its line. */
export type Named = Pick<ChangeInFile, 'file' | 'lineText' | 'from' | 'to'>;

export type Accepted = { readonly key: string; readonly file: string; readonly why: string };

/** Throws for a line that stands where none can. */
export function readAccepted(path: string): readonly Accepted[] {
  const accepted: { key: string; file: string; why: string }[] = [];
  let [file, line] = ['', ''];
  for (const [index, text] of readFileSync(path, 'utf8').split('\n').entries()) {
    if (text.trim() === '' || text.startsWith('#')) continue;
    const depth = text.search(/\S/) / 2;
    const last = accepted.at(-1);
    if (depth === 0) file = text.trim();
    else if (depth === 1) line = text.trim();
    else if (depth === 2) accepted.push({ key: `${file}\n${line}\n${text.trim()}`, file, why: '' });
    else if (depth === 3 && last !== undefined) last.why = `${last.why} ${text.trim()}`.trim();
    else throw new Error(`${path}:${index + 1}: lines must be indented by 0, 2, 4 or 6 spaces`);
  }
  return accepted;
}

export function keyOfChange(change: Named): string {
  return `${change.file}\n${change.lineText}\n${textOfChange(change)}`;
}

export function textOfChange({ from, to }: Named): string {
  return `${from} -> ${to === '' ? 'nothing' : to}`;
}
