// Turns file system errors in Corral's working directories into user-facing errors, which name the
// environment variable that selects another directory.
import { accessSync, constants, existsSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, relative, resolve } from 'node:path';
import { ClusterError, errorMessage, systemErrorCode } from '@corral/kit';

const accessErrorCodes = new Set(['EACCES', 'EPERM', 'EROFS', 'ENOTDIR', 'ELOOP']);
const diskFullCodes = new Set(['ENOSPC', 'EDQUOT']);

/**
 * Converts an access or disk space error under `home` or the temporary directory to a ClusterError
 * with remedies. Returns any other error unchanged.
 */
export function explainDirError(error: unknown, home: string): unknown {
  const code = systemErrorCode(error) ?? '';
  const { path } = error as { readonly path?: string };
  if (path === undefined || (!accessErrorCodes.has(code) && !diskFullCodes.has(code))) return error;
  // If a path is under both directories, CORRAL_HOME takes precedence.
  const match = [
    { variable: 'CORRAL_HOME', dir: home, description: 'the directory for clusters' },
    { variable: 'TMPDIR', dir: tmpdir(), description: 'the directory for temporary files' },
  ].find(({ dir }) => containsPath(dir, path) || containsPath(path, dir));
  if (match === undefined) return error;
  const { variable, dir, description } = match;
  const message = `cannot use ${dir} (${description}): ${errorMessage(error)}. Set ${variable} to use another directory`;
  return new ClusterError(diskFullCodes.has(code) ? 'E_DISK_LOW' : 'E_FOLDER_UNFIT', message, {
    cause: error,
    details: { variable, folder: dir },
    remedies: [
      `set ${variable} to a directory that you can write to`,
      diskFullCodes.has(code)
        ? 'free some space there'
        : `make your user the owner of ${dir}, if a command run with sudo created it`,
    ],
  });
}

/** Throws ClusterError E_FOLDER_UNFIT if no cluster could be created under `home`. Creates nothing. */
export function checkHome(home: string): void {
  let dir = resolve(home);
  while (!existsSync(dir)) dir = dirname(dir);
  try {
    // The trailing `/.` makes the check fail if the path is a file.
    accessSync(`${dir}/.`, constants.W_OK);
  } catch (error) {
    throw explainDirError(error, home);
  }
}

function containsPath(dir: string, path: string): boolean {
  return !/^\.\.(\/|$)/.test(relative(dir, path));
}
