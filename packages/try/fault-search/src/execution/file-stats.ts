// Inspects and compares files that may be missing or unreadable.
import { fstatSync, statSync } from 'node:fs';
import type { Stats } from 'node:fs';
import { listPipelineFiles, tryOrUndefined } from '@corral/kit';

export function tryStat(path: string): Stats | undefined {
  return tryOrUndefined(() => statSync(path, { throwIfNoEntry: false }));
}

export function isSameFile(a: Stats, b: Stats): boolean {
  return a.dev === b.dev && a.ino === b.ino;
}

/** Finds the files that receive Corral's own stdout and stderr, including those of pipeline stages such as `tee`. */
export function listCorralOutputFiles(): readonly Stats[] {
  const outputs = [1, 2].map((fd) => fstatSync(fd));
  return outputs.some((output) => output.isFIFO()) ? [...outputs, ...listPipelineFiles()] : outputs;
}
