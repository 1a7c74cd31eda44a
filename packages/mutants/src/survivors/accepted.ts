// Reads the file of accepted survivors, which are mutations that no test detects and that are known
// to be harmless. It has the format in which the command prints survivors, so you can paste one in
// and add the reason.
import { readFileSync } from 'node:fs';
import type { ChangeInFile } from './survey.js';

/** Identifies a mutation independently of its ID and line number. */
export type MutationIdentity = Pick<ChangeInFile, 'file' | 'lineText' | 'from' | 'to'>;

export type Accepted = { readonly key: string; readonly file: string; readonly why: string };

/** Parses the file. Throws if a line has invalid indentation. */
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

export function keyOfChange(mutation: MutationIdentity): string {
  return `${mutation.file}\n${mutation.lineText}\n${textOfChange(mutation)}`;
}

export function textOfChange({ from, to }: MutationIdentity): string {
  return `${from} -> ${to === '' ? 'nothing' : to}`;
}
