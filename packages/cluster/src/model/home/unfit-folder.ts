// Explains file system errors in the directories that Corral works in. They are problems of the
// host, so the error names the environment variable that selects another directory.
import { accessSync, constants, existsSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, relative, resolve } from 'node:path';
import { ClusterError, errorMessage, systemErrorCode } from '@corral/kit';

const refusals = new Set(['EACCES', 'EPERM', 'EROFS', 'ENOTDIR', 'ELOOP']);
const full = new Set(['ENOSPC', 'EDQUOT']);

/**
 * Converts an access or disk space error under `home` or the temporary directory to a ClusterError
 * with remedies. Returns any other error unchanged.
 */
export function asUnfitFolder(error: unknown, home: string): unknown {
  const code = systemErrorCode(error) ?? '';
  const { path } = error as { readonly path?: string };
  if (path === undefined || (!refusals.has(code) && !full.has(code))) return error;
  // If a path is under both directories, CORRAL_HOME takes precedence.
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

/** Throws ClusterError E_FOLDER_UNFIT if no cluster could be created under `home`. Creates nothing. */
export function checkHome(home: string): void {
  let folder = resolve(home);
  while (!existsSync(folder)) folder = dirname(folder);
  try {
    // The trailing `/.` makes the check fail if the path is a file.
    accessSync(`${folder}/.`, constants.W_OK);
  } catch (error) {
    throw asUnfitFolder(error, home);
  }
}

function leadsInto(folder: string, path: string): boolean {
  return !/^\.\.(\/|$)/.test(relative(folder, path));
}
