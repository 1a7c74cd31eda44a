// Chooses a directory for temporary files that include programs, such as test binaries and shims.
import { rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { delimiter, join, resolve } from 'node:path';
import { ClusterError, errorMessage, isExecutableFile, makeDirs } from '@corral/kit';
import { makeTempDir } from '@corral/kit/temporary';
import { checkHome } from './directory-errors.js';

/** The directory that replaces TMPDIR if that cannot hold programs. */
export function fallbackTempDir(home: string): string {
  return resolve(home, 'tmp');
}

/**
 * Returns the absolute path of a temporary directory from which programs can run: TMPDIR, or else a directory
 * in `home`. Throws ClusterError E_FOLDER_UNFIT if TMPDIR is not writable.
 */
export function chooseTempDir(home: string): string {
  const dir = resolve(tmpdir());
  // Do not use TMPDIR if its path contains the PATH delimiter, because it could not be added to PATH.
  if (allowsPrograms(dir, 'TMPDIR') && !dir.includes(delimiter)) return dir;
  if (!homeAllowsPrograms(home)) {
    throw new ClusterError(
      'E_FOLDER_UNFIT',
      `cannot run test binaries and scripts from ${dir} (TMPDIR), nor from ${home} (CORRAL_HOME), which is mounted noexec`,
      {
        details: { variable: 'TMPDIR', folder: dir },
        remedies: ['set TMPDIR or CORRAL_HOME to a directory on a file system without noexec'],
      },
    );
  }
  makeDirs(fallbackTempDir(home), 0o700);
  return fallbackTempDir(home);
}

/** Returns false if `home` is mounted noexec. Throws ClusterError E_FOLDER_UNFIT if it is not writable. */
export function homeAllowsPrograms(home: string): boolean {
  checkHome(home);
  makeDirs(home, 0o700);
  return allowsPrograms(home, 'CORRAL_HOME');
}

function allowsPrograms(dir: string, variable: string): boolean {
  let probeDir: string | undefined;
  try {
    probeDir = makeTempDir(dir);
    const probe = join(probeDir, 'probe');
    // The file has content, so that a full disk is noticed too.
    writeFileSync(probe, '#!/bin/sh\n', { mode: 0o700 });
    return isExecutableFile(probe);
  } catch (cause) {
    throw new ClusterError(
      'E_FOLDER_UNFIT',
      `cannot create temporary files in ${dir} (${variable}): ${errorMessage(cause)}`,
      {
        cause,
        details: { variable, folder: dir },
        remedies: [`set ${variable} to an existing directory that you can write to`],
      },
    );
  } finally {
    if (probeDir !== undefined) rmSync(probeDir, { recursive: true, force: true });
  }
}
