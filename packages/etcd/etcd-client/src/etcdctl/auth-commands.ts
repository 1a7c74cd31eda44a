// The `auth`, `user` and `role` commands. Every failure prints only the server's message and exits
// with 1. Follows etcdctl 2.3 and its recorded output.
import { ClientError } from '../errors.js';
import type { Permissions } from '../auth.js';
import type { AccountChange } from '../both-apis/accounts.js';
import type { DualApiAccounts } from '../both-apis/dual-api-accounts.js';
import { unavailableText } from './unavailable.js';
import { EtcdctlExitError, v3ClientOptions, rejectArgs, formatServerError } from './context.js';
import type { CommandContext } from './context.js';
import { splitUserPassword } from '../command-line/connection.js';

/** `bothApis` applies changes to the v2 and v3 APIs. It is undefined if ETCDCTL_API selects one API. */
type AuthContext = CommandContext & { readonly bothApis: DualApiAccounts | undefined };

export async function runAuth(baseContext: CommandContext): Promise<number> {
  const { command } = baseContext.parsed;
  using bothApis =
    baseContext.mayUseBothApis === true ? await openDualApiAccounts(baseContext) : undefined;
  const context = { ...baseContext, bothApis };
  try {
    if (command.startsWith('user ')) await runUser(context, command.slice('user '.length));
    else if (command.startsWith('role ')) await runRole(context, command.slice('role '.length));
    else await runEnableOrDisable(context);
    return 0;
  } catch (error) {
    if (!(error instanceof ClientError)) throw error;
    if (error.code === 'E_NO_ENDPOINT') {
      throw new EtcdctlExitError(1, unavailableText(error).replace(/^Error: {2}/, ''));
    }
    throw new EtcdctlExitError(1, formatServerError(error));
  }
}

async function openDualApiAccounts(context: CommandContext): Promise<DualApiAccounts> {
  const { DualApiAccounts } = await import('../both-apis/dual-api-accounts.js');
  return new DualApiAccounts('v2', v3ClientOptions(context), context);
}

/** Runs `request`, which applies the change to the v2 API, and also applies it to v3 if both APIs are in use. */
function applyChange(
  { bothApis }: AuthContext,
  change: AccountChange,
  request: () => Promise<void>,
): Promise<void> {
  return bothApis === undefined ? request() : bothApis.change(change, request);
}

async function runEnableOrDisable(context: AuthContext): Promise<void> {
  const { client, parsed, stdout, callOptions } = context;
  rejectArgs(parsed);
  const kind = parsed.command === 'auth enable' ? 'enable' : 'disable';
  await applyChange(context, { kind }, () => client.auth[kind](callOptions()));
  stdout(`Authentication ${kind === 'enable' ? 'Enabled' : 'Disabled'}\n`);
}

async function runUser(context: AuthContext, command: string): Promise<void> {
  const { bothApis, client, parsed, stdout, callOptions } = context;
  const { auth } = client;
  if (command === 'list') {
    rejectArgs(parsed);
    const names =
      (await bothApis?.users()) ?? (await auth.users(callOptions())).map(({ name }) => name);
    for (const name of names) stdout(`${name}\n`);
    return;
  }
  const usageMessage = 'Please provide a username\n';
  if (command === 'grant' || command === 'revoke') {
    const roles = parseRolesFlag(context);
    const user = requireSingleArg(context, usageMessage);
    await applyChange(context, { kind: `${command} roles`, user, roles }, () =>
      auth[`${command}Roles`](user, roles, callOptions()),
    );
    stdout(`User ${user} updated\n`);
    return;
  }
  const name = requireSingleArg(context, usageMessage);
  const setPassword = (
    kind: 'add user' | 'set password',
    user: string,
    password: string,
  ): Promise<void> =>
    applyChange(context, { kind, user, password }, () =>
      auth.setPassword(user, password, callOptions()),
    );
  switch (command) {
    case 'add': {
      const { user, password } = splitUserPassword(name);
      await setPassword('add user', user, password ?? (await promptNewPassword(context)));
      stdout(`User ${user} created\n`);
      return;
    }
    case 'get': {
      const roles = (await bothApis?.rolesOf(name)) ?? (await auth.user(name, callOptions())).roles;
      // The original etcdctl prints one extra space per role. Keep this bug, because scripts have
      // come to expect it.
      stdout(`User: ${name}\nRoles: ${' '.repeat(roles.length)}${roles.join(' ')}\n`);
      return;
    }
    case 'remove':
      await applyChange(context, { kind: 'remove user', user: name }, () =>
        auth.removeUser(name, callOptions()),
      );
      stdout(`User ${name} removed\n`);
      return;
    default:
      await setPassword('set password', name, await promptNewPassword(context));
      stdout('Password updated\n');
  }
}

async function runRole(context: AuthContext, command: string): Promise<void> {
  const { bothApis, client, parsed, stdout, callOptions } = context;
  const { auth } = client;
  if (command === 'list') {
    rejectArgs(parsed);
    const names =
      (await bothApis?.roles()) ?? (await auth.roles(callOptions())).map(({ name }) => name);
    for (const name of names) stdout(`${name}\n`);
    return;
  }
  const usageMessage = 'Please provide a role name\n';
  if (command === 'grant' || command === 'revoke') {
    const permissions = parsePermissionFlags(context);
    const role = requireSingleArg(context, usageMessage);
    const [pattern] = [...permissions.read, ...permissions.write];
    const [read, write] = [permissions.read, permissions.write].map((patterns) =>
      patterns.length === 0 ? undefined : command === 'grant',
    );
    await applyChange(context, { kind: 'set permission', role, pattern, read, write }, () =>
      auth[command](role, permissions, callOptions()),
    );
    stdout(`Role ${role} updated\n`);
    return;
  }
  const role = requireSingleArg(context, usageMessage);
  switch (command) {
    case 'add':
      await applyChange(context, { kind: 'add role', role }, () => addRole(context, role));
      stdout(`Role ${role} created\n`);
      return;
    case 'remove':
      await applyChange(context, { kind: 'remove role', role }, () =>
        auth.removeRole(role, callOptions()),
      );
      stdout(`Role ${role} removed\n`);
      return;
    default:
      stdout(
        renderRole(
          role,
          (await bothApis?.permissionsOf(role)) ??
            (await auth.role(role, callOptions())).permissions,
        ),
      );
  }
}

async function addRole(context: CommandContext, name: string): Promise<void> {
  if (await roleExists(context, name)) {
    const details = { status: 409 };
    throw new ClientError('E_AUTH_REFUSED', `Role ${name} already exists`, { details });
  }
  await context.client.auth.addRole(name, context.callOptions());
}

async function roleExists({ client, callOptions }: CommandContext, name: string): Promise<boolean> {
  try {
    await client.auth.role(name, callOptions());
    return true;
  } catch (error) {
    if (error instanceof ClientError && error.details['status'] === 404) return false;
    throw error;
  }
}

function renderRole(name: string, { read, write }: Permissions): string {
  const lines = (patterns: readonly string[]): string =>
    patterns.map((pattern) => `\t${pattern}\n`).join('');
  return `Role: ${name}\nKV Read:\n${lines(read)}KV Write:\n${lines(write)}`;
}

/**
 * Reads the --roles flag. Splits each value at commas, as the etcd 2.3 guide suggests, although the
 * original etcdctl treats "a,b" as one role.
 */
function parseRolesFlag({ parsed }: CommandContext): readonly string[] {
  const values = parsed.flags.get('roles') ?? [];
  const roles = values.flatMap((value) => value.split(',')).filter((role) => role !== '');
  if (roles.length === 0) {
    throw new EtcdctlExitError(1, 'No roles specified; please use `--roles`\n');
  }
  return roles;
}

function parsePermissionFlags({ parsed: { flags } }: CommandContext): {
  readonly read: readonly string[];
  readonly write: readonly string[];
} {
  const path = flags.get('path')?.[0] ?? '';
  if (path === '') throw new EtcdctlExitError(1, 'No path specified; please use `--path`\n');
  if (!path.startsWith('/')) {
    throw new EtcdctlExitError(1, `Not canonical path; please use \`--path=/${path}\`\n`);
  }
  const accessFlags = ['read', 'write', 'readwrite'].filter((flag) => flags.has(flag));
  if (accessFlags.length !== 1) {
    const text = 'Please specify exactly one of --read, --write or --readwrite\n';
    throw new EtcdctlExitError(1, text);
  }
  const [kind] = accessFlags;
  return { read: kind === 'write' ? [] : [path], write: kind === 'read' ? [] : [path] };
}

function requireSingleArg({ parsed }: CommandContext, usageMessage: string): string {
  const [arg, extra] = parsed.args;
  if (arg === undefined || extra !== undefined) throw new EtcdctlExitError(1, usageMessage);
  return arg;
}

function promptNewPassword({ readPassword }: CommandContext): Promise<string> {
  return readPassword('New password: ');
}
