// Where a folder that Corral works in cannot be used, the machine is at fault: the error names the variable that
// chooses another one.
import { accessSync, constants, existsSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, relative, resolve } from 'node:path';
import { ClusterError, errorMessage, systemErrorCode } from '@corral/kit';

const refusals = new Set(['EACCES', 'EPERM', 'EROFS', 'ENOTDIR', 'ELOOP']);
const full = new Set(['ENOSPC', 'EDQUOT']);

/** The error for people, where this one was thrown for a file below `home` or the folder for temporary files. */
export function asUnfitFolder(error: unknown, home: string): unknown {
  const code = systemErrorCode(error) ?? '';
  const { path } = error as { readonly path?: string };
  if (path === undefined || (!refusals.has(code) && !full.has(code))) return error;
  // A path below both is the cluster's.
  const folder = [
    { variable: 'CORRAL_HOME', place: home, what: 'the directory for clusters' },
    { variable: 'TMPDIR', place: tmpdir(), what: 'the directory for temporary files' },
  ].find(({ place }) => leadsInto(place, path) || leadsInto(path, place));
  if (folder === undefined) return error;
  const { variable, place, what } = folder;
  const message = `cannot use ${place} (${what}): ${errorMessage(error)}. Set ${variable} to use another directory`;
  return new ClusterError(full.has(code) ? 'E_DISK_LOW' : 'E_FOLDER_UNFIT', message, {
    cause: error,
    details: { variable, folder: place },
    remedies: [
      `set ${variable} to a directory that you can write to`,
      full.has(code)
        ? 'free some space there'
        : `make your user the owner of ${place}, if a command run with sudo created it`,
    ],
  });
}

/** Throws ClusterError E_FOLDER_UNFIT where no cluster could be made there, and makes nothing. */
export function checkHome(home: string): void {
  let folder = resolve(home);
  while (!existsSync(folder)) folder = dirname(folder);
  try {
    // A file has no such entry.
    accessSync(`${folder}/.`, constants.W_OK);
  } catch (error) {
    throw asUnfitFolder(error, home);
  }
}

function leadsInto(folder: string, path: string): boolean {
  return !/^\.\.(\/|$)/.test(relative(folder, path));
}
