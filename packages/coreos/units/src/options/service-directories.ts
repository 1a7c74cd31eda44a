// The directories that a service requests with options such as RuntimeDirectory= and
// StateDirectory=. They are created before its first command runs and are owned by its user.
// Environment variables give their paths. (systemd.exec(5), SANDBOXING)
import { chmodSync, chownSync, mkdirSync } from 'node:fs';
import { errorMessage, removeTree } from '@corral/kit';
import { pathExists, resolveInRoot } from '../files/root-paths.js';
import type { Unit } from '../files/unit-file.js';
import type { Account } from '../processes/accounts.js';
import { ExecError } from '../processes/exec-error.js';
import type { OptionValues } from './option-values.js';

export type ServiceDirectory = {
  /** The path as the unit sees it. */
  readonly path: string;
  readonly variable: (typeof directoryKinds)[number][2];
  readonly mode: number;
  /**
   * When the directory is deleted after the service stops: always, only if the service is not being
   * restarted, or never.
   */
  readonly goes: 'always' | 'unless-restarted' | 'never';
  /** Whether the service's user owns the directory. False for the configuration directory, which root owns. */
  readonly isUsers: boolean;
};

const directoryKinds = [
  ['RuntimeDirectory', '/run', 'RUNTIME_DIRECTORY'],
  ['StateDirectory', '/var/lib', 'STATE_DIRECTORY'],
  ['CacheDirectory', '/var/cache', 'CACHE_DIRECTORY'],
  ['LogsDirectory', '/var/log', 'LOGS_DIRECTORY'],
  ['ConfigurationDirectory', '/etc', 'CONFIGURATION_DIRECTORY'],
] as const;
export const directoryOptions = directoryKinds.flatMap(([key]) => [key, `${key}Mode`]);

export function readDirectories(unit: Unit, values: OptionValues): readonly ServiceDirectory[] {
  const preserve = values.parseWith(
    'RuntimeDirectoryPreserve',
    (text) =>
      Object.hasOwn(removalByPreserveValue, text) ? removalByPreserveValue[text] : undefined,
    Object.keys(removalByPreserveValue).join(', '),
  );
  return directoryKinds.flatMap(([key, base, variable]) => {
    const mode = values.mode(`${key}Mode`) ?? 0o755;
    const removal = key === 'RuntimeDirectory' ? (preserve ?? 'always') : 'never';
    const isOwnedByUser = key !== 'ConfigurationDirectory';
    return unit.names('Service', key).flatMap((name): ServiceDirectory[] => {
      if (isRelativeSubpath(name))
        return [{ path: `${base}/${name}`, variable, mode, goes: removal, isUsers: isOwnedByUser }];
      values.warn(key, `is ignored: "${name}" is not a path under ${base}`);
      return [];
    });
  });
}

const removalByPreserveValue: Readonly<Record<string, ServiceDirectory['goes']>> = {
  no: 'always',
  restart: 'unless-restarted',
  yes: 'never',
};

export function createDirectories(
  directories: readonly ServiceDirectory[],
  root: string,
  account: Account | undefined,
): void {
  for (const { path, variable, mode, isUsers: isOwnedByUser } of directories) {
    try {
      const hostPath = resolveInRoot(root, path);
      mkdirSync(hostPath, { recursive: true });
      chmodSync(hostPath, mode);
      if (account !== undefined && isOwnedByUser) tryChown(hostPath, account);
    } catch (cause) {
      throw new ExecError(variable, `${path} cannot be created: ${errorMessage(cause)}`, { cause });
    }
  }
}

export function removeDirectories(
  directories: readonly ServiceDirectory[],
  root: string,
  isRestarting: boolean,
): void {
  for (const { path, goes: removal } of directories) {
    if (removal === 'never' || (isRestarting && removal === 'unless-restarted')) continue;
    const hostPath = resolveInRoot(root, path, { followLast: false });
    if (pathExists(hostPath)) removeTree(hostPath);
  }
}

/**
 * Builds variables such as RUNTIME_DIRECTORY. `mapPath` converts a directory's path to the one that
 * the program must use.
 */
export function directoryEnvironment(
  directories: readonly ServiceDirectory[],
  mapPath: (path: string) => string,
): Record<string, string> {
  const environment: Record<string, string> = {};
  for (const { path, variable } of directories) {
    environment[variable] = [environment[variable], mapPath(path)].filter(Boolean).join(':');
  }
  return environment;
}

function isRelativeSubpath(name: string): boolean {
  return name !== '' && !name.startsWith('/') && !/(^|\/)\.{1,2}(\/|$)|:/.test(name);
}

/**
 * Changes the owner if permitted. An unprivileged node has only one user ID, so the files already
 * belong to the unit's user.
 */
function tryChown(hostPath: string, { uid, gid }: Account): void {
  try {
    chownSync(hostPath, uid, gid);
  } catch {
    // Expected for an unprivileged user.
  }
}
