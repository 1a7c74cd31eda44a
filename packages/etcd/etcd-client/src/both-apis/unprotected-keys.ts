// The warnings that `auth enable` prints about keys that remain accessible without a password.
import { failures } from '@corral/v3-protocol';
import { shellQuote } from '@corral/kit';
import type { Permissions } from '../auth.js';
import type { CallOptions } from '../sender.js';
import { errorText } from '../command-line/error-text.js';
import type { EtcdClient } from '../etcd-client.js';
import { isEtcd3Failure } from '../v3/errors.js';
import type { Etcd3Client } from '../v3/etcd3-client.js';
import { guestName } from './accounts.js';
import type { AccountsApi } from './accounts.js';
import { isApiMissingError, httpStatusOf } from './api-detection.js';

type Api = AccountsApi['api'];

/** Returns the command prefix that runs etcdctl with the given API, for use in suggested commands. */
export type CommandPrefixer = (api: Api) => string;

export function createCommandPrefixer(etcdctl: string): CommandPrefixer {
  return (api) => `ETCDCTL_API=${api.slice(1)} ${etcdctl}`;
}

/**
 * The environment variable in which `corral etcdctl` passes its own command line. Suggested
 * commands use it, because a bare `etcdctl` would not find the cluster.
 */
export const etcdctlCommandVariable = 'CORRAL_ETCDCTL_COMMAND';

const defaultCommandPrefixer = createCommandPrefixer('etcdctl');

export const gatewayWarning =
  "v3 keys may remain unprotected: the server's JSON gateway is disabled, so the v3 API " +
  'was not changed';

const allKeys: Permissions = { read: ['/*'], write: ['/*'] };
const noKeys: Permissions = { read: [], write: [] };

/** Returns the permissions that v2 requests without credentials have once authentication is enabled. */
export async function fetchGuestPermissions(
  { auth }: EtcdClient,
  callOptions: CallOptions = {},
): Promise<Permissions> {
  try {
    return (await auth.role(guestName, callOptions)).permissions;
  } catch (error) {
    if (httpStatusOf(error) !== 404) throw error;
    // The guest role does not exist. Enabling authentication will create it with access to all
    // keys, unless authentication is already enabled.
    return (await auth.isEnabled(callOptions)) ? noKeys : allKeys;
  }
}

/**
 * Returns warnings about v2 keys that need no password. `disabledReason` is set if authentication
 * remains off in v2. `guest` holds the guest role's permissions, or is undefined if they cannot be
 * read.
 */
export function v2Warnings(
  disabledReason: string | undefined,
  guest: Permissions | undefined,
  commandPrefixer?: CommandPrefixer,
): readonly string[] {
  const asRoot = `${commandPrefixer?.('v2') ?? 'etcdctl'} -u root`;
  const guestGrants = groupByPattern(guest ?? allKeys);
  const revokeCommands = guestGrants.map(
    ({ pattern, accesses }) =>
      `${asRoot} role revoke guest --path ${shellQuote(pattern)} --${accesses.join('')}`,
  );
  if (disabledReason !== undefined) {
    const commands = [...enableAuthCommands('v2', commandPrefixer), ...revokeCommands];
    return [formatAdvice(`all v2 keys remain unprotected: ${disabledReason}`, commands)];
  }
  if (guest === undefined) {
    const problem =
      'the v2 keys that the guest role can access remain unprotected (all keys, unless you ' +
      'changed that role)';
    return [
      `${problem}. To list them:\n  ${asRoot} role get guest\n${formatProtectCommands(revokeCommands)}`,
    ];
  }
  if (guestGrants.length === 0) return [];
  const keys = guestGrants.map(({ pattern, accesses }) => `${pattern} (${accesses.join(', ')})`);
  return [
    formatAdvice(
      `these v2 keys remain accessible through the guest role: ${keys.join(', ')}`,
      revokeCommands,
    ),
  ];
}

/**
 * Returns a warning if authentication remains off in v3, which the caller indicates by passing
 * `disabledReason`.
 */
export function v3Warnings(
  disabledReason: string | undefined,
  commandPrefixer?: CommandPrefixer,
): readonly string[] {
  if (disabledReason === undefined) return [];
  const membersNote = 'Members can be changed through v3 without a password, as in etcd 3.4';
  const problem = `all v3 keys remain unprotected: ${disabledReason}. ${membersNote}`;
  return [formatAdvice(problem, enableAuthCommands('v3', commandPrefixer))];
}

/**
 * Returns warnings about the keys that stay unprotected if `auth enable` runs only in `api`. Call
 * it before that command, because reading the v2 roles requires credentials afterwards.
 */
export async function unprotectedKeyWarnings(
  api: Api,
  clients: { readonly v2: EtcdClient; readonly v3: Etcd3Client | undefined },
  etcdctl: string,
): Promise<readonly string[]> {
  const commandPrefixer = createCommandPrefixer(etcdctl);
  const disabledReason = 'ETCDCTL_API is set';
  const checkV2 = async (): Promise<readonly string[]> => {
    if (await clients.v2.auth.isEnabled()) return v2Warnings(undefined, undefined, commandPrefixer);
    return v2Warnings(
      api === 'v2' ? undefined : disabledReason,
      await fetchGuestPermissions(clients.v2),
      commandPrefixer,
    );
  };
  const checkV3 = async (): Promise<readonly string[]> => {
    if (api === 'v3' || clients.v3 === undefined) return [];
    await clients.v3.get('health');
    return v3Warnings(disabledReason, commandPrefixer);
  };
  const warnings = await Promise.all([
    checkV2().catch((error: unknown) => checkFailureWarnings('v2', error)),
    checkV3().catch((error: unknown) => checkFailureWarnings('v3', error)),
  ]);
  return warnings.flat();
}

/**
 * Returns a warning that `api` could not be checked for unprotected keys. Returns no warning if
 * `error` shows that the API is not served or already requires a user.
 */
function checkFailureWarnings(api: Api, error: unknown): readonly string[] {
  if (isApiMissingError(error) || httpStatusOf(error) === 404) return [];
  if (isEtcd3Failure(error, failures.emptyUserName)) return [];
  return [`${api} keys may remain unprotected: could not check that API: ${errorText(error)}`];
}

function groupByPattern(
  permissions: Permissions,
): readonly { readonly pattern: string; readonly accesses: readonly string[] }[] {
  return [...new Set([...permissions.read, ...permissions.write])].map((pattern) => ({
    pattern,
    accesses: (['read', 'write'] as const).filter((access) =>
      permissions[access].includes(pattern),
    ),
  }));
}

function enableAuthCommands(api: Api, commandPrefixer = defaultCommandPrefixer): readonly string[] {
  return [`${commandPrefixer(api)} user add root`, `${commandPrefixer(api)} auth enable`];
}

function formatAdvice(problem: string, commands: readonly string[]): string {
  return `${problem}. ${formatProtectCommands(commands)}`;
}

function formatProtectCommands(commands: readonly string[]): string {
  return ['To protect them:', ...commands].join('\n  ');
}
