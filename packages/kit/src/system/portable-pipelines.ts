// Follows a process's output through a shell pipeline with lsof.
import { statSync } from 'node:fs';
import type { Stats } from 'node:fs';
import { tryOrUndefined } from '../errors/try-or-undefined.js';
import { currentUserId } from '../machine/identity.js';
import { runLsof } from './lsof.js';
import type { OpenFile } from './lsof.js';

export function listPipelineFiles(pid: number): readonly Stats[] {
  // List only descriptors 0 to 63, to leave out mapped libraries and most descriptors of large applications.
  const table = runLsof(['-a', '-u', String(currentUserId()), '-d', '0-63']);
  return followPipes(table, pid).flatMap((path) => tryOrUndefined(() => statSync(path)) ?? []);
}

/** Returns the paths of the regular files that the process's output may reach. */
export function followPipes(table: readonly OpenFile[], pid: number): readonly string[] {
  const inputs = table.filter(({ fd }) => fd === '0');
  const files = new Set(table.filter((file) => file.pid === pid && ['1', '2'].includes(file.fd)));
  for (const output of files) {
    for (const reader of inputs.filter((input) => isSamePipe(output, input)))
      for (const file of table) if (file.pid === reader.pid) files.add(file);
  }
  return [...files].filter(({ type }) => type === 'REG').map(({ name }) => name);
}

function isSamePipe(output: OpenFile, input: OpenFile): boolean {
  if (output.type !== input.type) return false;
  // On macOS, check whether the output points to the input. lsof shows the address of a pipe's end as its
  // device, and the address of the opposite end as its name.
  if (output.type === 'PIPE') return output.name.split(',')[0] === `->${input.device}`;
  return output.type === 'FIFO' && output.inode === input.inode;
}
