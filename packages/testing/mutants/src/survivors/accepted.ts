// Reads the files of accepted survivors, which are mutations that no test detects and that are known
// to be harmless. They have the format in which the command prints survivors, so you can paste one in
// and add the reason. Line numbers after the file name are ignored:
//
//   packages/etcd/raft/src/log.ts
//     the source line
//       the original text -> its replacement
//         the reason why the mutation is harmless
//
// If the same line occurs several times in a file, each occurrence that survives needs its own
// entry.
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { FileMutation } from './run-mutation-tests.js';

/** The fields that identify a mutation across source edits, which change its ID and line number. */
type MutationIdentity = Pick<FileMutation, 'file' | 'lineText' | 'from' | 'to'>;

export type AcceptedSurvivor = {
  readonly key: string;
  readonly file: string;
  readonly reason: string;
};

/** Reads every file in `dir`, which has one file for each area of the code. */
export function readAllAccepted(dir: string): readonly AcceptedSurvivor[] {
  return readdirSync(dir)
    .filter((name) => name.endsWith('.txt'))
    .flatMap((name) => readAccepted(join(dir, name)));
}

/** Throws if a line has invalid indentation. */
export function readAccepted(path: string): readonly AcceptedSurvivor[] {
  const accepted: { key: string; file: string; reason: string }[] = [];
  let [file, line] = ['', ''];
  for (const [index, text] of readFileSync(path, 'utf8').split('\n').entries()) {
    if (text.trim() === '' || text.startsWith('#')) continue;
    const depth = text.search(/\S/) / 2;
    const last = accepted.at(-1);
    if (depth === 0) file = text.trim().replace(/:[\d, ]+$/, '');
    else if (depth === 1) line = text.trim();
    else if (depth === 2)
      accepted.push({ key: `${file}\n${line}\n${text.trim()}`, file, reason: '' });
    else if (depth === 3 && last !== undefined)
      last.reason = `${last.reason} ${text.trim()}`.trim();
    else throw new Error(`${path}:${index + 1}: lines must be indented by 0, 2, 4 or 6 spaces`);
  }
  return accepted;
}

export function mutationKey(mutation: MutationIdentity): string {
  return `${mutation.file}\n${mutation.lineText}\n${formatMutation(mutation)}`;
}

export function formatMutation({ from, to }: MutationIdentity): string {
  return `${from} -> ${to === '' ? 'nothing' : to}`;
}
