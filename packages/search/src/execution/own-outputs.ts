// Finds the files that receive Corral's own stdout and stderr, so that a restore does not destroy the user's log.
import { fstatSync } from 'node:fs';
import type { Stats } from 'node:fs';
import { listDirOrEmpty, listPids, tryOrUndefined } from '@corral/kit';
import { isSameFile, tryStat } from './file-stats.js';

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

/** Lists the open files of the processes whose stdin is the pipe. */
function listReaderFiles(pipe: Stats): readonly Stats[] {
  return (tryOrUndefined(listPids) ?? []).flatMap((pid) => {
    const stdin = tryStat(`/proc/${pid}/fd/0`);
    if (stdin === undefined || !isSameFile(stdin, pipe)) return [];
    return listDirOrEmpty(`/proc/${pid}/fd`).flatMap(
      (fd) => tryStat(`/proc/${pid}/fd/${fd}`) ?? [],
    );
  });
}
