// Finds the files that receive Corral's own stdout and stderr, so that a restore does not destroy the user's log.
import { fstatSync } from 'node:fs';
import type { Stats } from 'node:fs';
import { listDirOrEmpty } from '@corral/kit';
import { tryStat } from './project-outputs.js';

/** Includes the files of pipeline stages such as `tee`, which are only known on Linux. */
export function listOwnOutputs(): readonly Stats[] {
  const outputs = [1, 2].map((fd) => fstatSync(fd));
  for (const output of outputs) {
    if (!output.isFIFO()) continue;
    for (const file of listReaderFiles(output))
      if (!outputs.some((known) => isSameFile(known, file))) outputs.push(file);
  }
  return outputs;
}

export function isSameFile(a: Stats, b: Stats): boolean {
  return a.dev === b.dev && a.ino === b.ino;
}

/** Lists the open files of the processes whose stdin is the pipe. */
function listReaderFiles(pipe: Stats): readonly Stats[] {
  return listDirOrEmpty('/proc').flatMap((pid) => {
    const stdin = /^\d+$/.test(pid) ? tryStat(`/proc/${pid}/fd/0`) : undefined;
    if (stdin === undefined || !isSameFile(stdin, pipe)) return [];
    return listDirOrEmpty(`/proc/${pid}/fd`).flatMap(
      (fd) => tryStat(`/proc/${pid}/fd/${fd}`) ?? [],
    );
  });
}
