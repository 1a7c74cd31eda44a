// Identifies the installed code of Corral's etcd, and checks that it matches the sources. In a
// working tree, the build may be older than the last edit.
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { builtinPrograms, tryOrUndefined } from '@corral/kit';
import { findChangedFile, hashContent, readRecord, toRecordPath } from '@corral/kit/build';
import { toBundlePath } from './installation.js';
import type { Installation } from './installation.js';

const storeProgram = builtinPrograms[0];
/** The outputs of the build whose code keeps running in a cluster. */
const runningOutputs = [
  'daemon',
  ...builtinPrograms.flatMap((program) =>
    'dev' in program && program.dev.renewal.by !== 'nothing' ? [program.name] : [],
  ),
];

/** Returns a hash (12 hex digits) of the installed code of Corral's etcd, or undefined if it is not installed. */
export function hashStoreCode({ programs }: Installation): string | undefined {
  const script = programs[storeProgram.name];
  if (script === undefined) return undefined;
  return tryOrUndefined(() => hashContent(readFileSync(toBundlePath(script))).slice(0, 12));
}

/** Returns the root of the installation's working tree, or undefined if the installation has no sources. */
export function findWorkingTreeDir({ folder: installDir }: Installation): string | undefined {
  const main = join('packages', storeProgram.package, 'src', `${storeProgram.main}.ts`);
  return installDir !== undefined && existsSync(join(installDir, main)) ? installDir : undefined;
}

/**
 * Returns a source file of Corral's etcd that has changed since the last build, relative to the working tree.
 * Returns undefined if there is none, and the path of the build's record if that is missing.
 */
export function findChangedSource(installation: Installation): string | undefined {
  const tree = findWorkingTreeDir(installation);
  if (tree === undefined) return undefined;
  const record = readRecord(tree, storeProgram.name);
  return record === undefined
    ? toRecordPath(storeProgram.name)
    : findChangedFile(tree, record.inputs);
}

/**
 * Returns the build's records of the programs that run in a cluster, as a JSON object by output name. It does
 * not parse them, because every boot calls this.
 */
export function readRecordsText(tree: string): string {
  const entries = runningOutputs.flatMap((name) => {
    const text = tryOrUndefined(() => readFileSync(join(tree, toRecordPath(name)), 'utf8'));
    return text === undefined ? [] : [`"${name}":${text}`];
  });
  return `{${entries.join()}}`;
}
