// The v3 `user`, `role` and `auth` commands.
import { rpcs } from '@corral/v3-protocol';
import type { RpcName } from '@corral/v3-protocol';
import type { Permissions } from '../../auth.js';
import type { AccountChange } from '../../both-apis/accounts.js';
import type { DualApiAccounts } from '../../both-apis/dual-api-accounts.js';
import { openRangeEnd, rangeToPattern, formatRange } from '../../both-apis/key-patterns.js';
import { allowsAccess, enableAuth } from '../../both-apis/v3-accounts.js';
import type { RequestOf, ResponseOf } from '../../v3/caller.js';
import { endOfPrefix } from '../../v3/bytes.js';
import { toByteString, fromByteString } from '../../command-line/bytes.js';
import { badArguments } from '../cli/exit-error.js';
import type { CommandContext } from '../cli/context.js';
import { fieldLine, headerFields, messageRenderers } from '../cli/printer.js';
import { requireArgCount, requireSingleArg } from '../cli/flags.js';
import type { Flags } from '../cli/flags.js';
import { quote } from '../go-format/go-text.js';

/**
 * Runs `request`, which applies the change to the v3 API, and also applies it to v2 if both APIs
 * are in use. Resolves to undefined if only v2 needed changing.
 */
function applyChange<T>(
  { bothApis }: CommandContext,
  change: AccountChange,
  request: () => Promise<T>,
): Promise<T | undefined> {
  return bothApis === undefined ? request() : bothApis.change(change, request);
}

/** Applies a change whose response carries no data, and prints `successMessage`. */
async function applyAndReport<Name extends RpcName>(
  context: CommandContext,
  change: AccountChange,
  name: Name,
  request: RequestOf<Name>,
  successMessage: string,
): Promise<void> {
  const { caller, callOptions, show } = context;
  const response = await applyChange(context, change, () =>
    caller.call(name, request, callOptions),
  );
  show({
    simple: () => `${toByteString(successMessage)}\n`,
    fields: () => headerFields(response?.header),
    ...messageRenderers(rpcs[name].response as never, (response ?? {}) as never),
  });
}

/**
 * Returns the accounts of both APIs if the output format is `simple`, which can show merged
 * results. Returns undefined for the other formats, which print a v3 response.
 */
function mergedAccountsReader({ bothApis, format }: CommandContext): DualApiAccounts | undefined {
  return format === 'simple' ? bothApis : undefined;
}

function formatLines(names: readonly string[], indent = ''): string {
  return toByteString(names.map((name) => `${indent}${name}\n`).join(''));
}

export async function runUserAdd(context: CommandContext): Promise<void> {
  const { args, flags } = context;
  const usageMessage = 'user add command requires user name as its argument';
  const userSpec = requireSingleArg(args, usageMessage);
  const noPassword = flags.bool('no-password');
  const colon = userSpec.indexOf(':');
  const hasInlinePassword = !noPassword && flags.text('new-user-password') === '' && colon >= 0;
  const name = hasInlinePassword ? userSpec.slice(0, colon) : userSpec;
  if (hasInlinePassword && name === '') throw badArguments('empty user name is not allowed');
  const password = noPassword
    ? ''
    : hasInlinePassword
      ? userSpec.slice(colon + 1)
      : flags.text('new-user-password') || (await readNewPassword(context, name));
  const request = { name, password, options: { noPassword } };
  await applyAndReport(
    context,
    { kind: 'add user', user: name, password },
    'userAdd',
    request,
    `User ${name} created`,
  );
}

/** Prompts for the password twice. With --interactive=false, reads the first word of a line instead. */
async function readNewPassword({ flags, io }: CommandContext, name: string): Promise<string> {
  if (!flags.bool('interactive')) return (await io.readLine()).trim().split(/\s/)[0] ?? '';
  const password = await io.readPassword(`Password of ${name}: `);
  if (password === '') throw badArguments('empty password');
  const confirmation = await io.readPassword(`Type password of ${name} again for confirmation: `);
  if (password !== confirmation) throw badArguments('given passwords are different');
  return password;
}

export async function runUserDelete(context: CommandContext): Promise<void> {
  const usageMessage = 'user delete command requires user name as its argument';
  const name = requireSingleArg(context.args, usageMessage);
  await applyAndReport(
    context,
    { kind: 'remove user', user: name },
    'userDelete',
    { name },
    `User ${name} deleted`,
  );
}

export async function runUserGet(context: CommandContext): Promise<void> {
  const { args, flags, caller, callOptions, print, show } = context;
  const name = requireSingleArg(args, 'user get command requires user name as its argument');
  const formatUser = (roles: readonly string[]): string =>
    toByteString(`User: ${name}\nRoles:${roles.map((role) => ` ${role}`).join('')}\n`);
  const bothApis = flags.bool('detail') ? undefined : mergedAccountsReader(context);
  if (bothApis !== undefined) {
    print(formatUser(await bothApis.rolesOf(name)));
    return;
  }
  const response = await caller.call('userGet', { name }, callOptions);
  const { roles } = response;
  if (!flags.bool('detail')) {
    show({
      simple: () => formatUser(roles),
      ...messageRenderers(rpcs.userGet.response, response),
    });
    return;
  }
  print(toByteString(`User: ${name}\n`));
  for (const role of roles) {
    print('\n');
    showRole(context, role, await caller.call('roleGet', { role }, callOptions));
  }
}

export async function runUserList(context: CommandContext): Promise<void> {
  const { args, caller, callOptions, print, show } = context;
  requireArgCount(args, 0, 'user list command requires no arguments');
  const bothApis = mergedAccountsReader(context);
  if (bothApis !== undefined) {
    print(formatLines(await bothApis.users()));
    return;
  }
  const response = await caller.call('userList', {}, callOptions);
  show({
    simple: () => formatLines(response.users),
    ...messageRenderers(rpcs.userList.response, response),
  });
}

export async function runUserPasswd(context: CommandContext): Promise<void> {
  const usageMessage = 'user passwd command requires user name as its argument';
  const name = requireSingleArg(context.args, usageMessage);
  const password = await readNewPassword(context, name);
  const change = { kind: 'set password', user: name, password } as const;
  await applyAndReport(
    context,
    change,
    'userChangePassword',
    { name, password },
    'Password updated',
  );
}

export async function runUserGrantRole(context: CommandContext): Promise<void> {
  const usageMessage = 'user grant command requires user name and role name as its argument';
  const [user = '', role = ''] = requireArgCount(context.args, 2, usageMessage);
  const successMessage = `Role ${role} is granted to user ${user}`;
  await applyAndReport(
    context,
    { kind: 'grant roles', user, roles: [role] },
    'userGrantRole',
    { user, role },
    successMessage,
  );
}

export async function runUserRevokeRole(context: CommandContext): Promise<void> {
  const usageMessage = 'user revoke-role requires user name and role name as its argument';
  const [name = '', role = ''] = requireArgCount(context.args, 2, usageMessage);
  await applyAndReport(
    context,
    { kind: 'revoke roles', user: name, roles: [role] },
    'userRevokeRole',
    { name, role },
    `Role ${role} is revoked from user ${name}`,
  );
}

export async function runRoleAdd(context: CommandContext): Promise<void> {
  const usageMessage = 'role add command requires role name as its argument';
  const name = requireSingleArg(context.args, usageMessage);
  await applyAndReport(
    context,
    { kind: 'add role', role: name },
    'roleAdd',
    { name },
    `Role ${name} created`,
  );
}

export async function runRoleDelete(context: CommandContext): Promise<void> {
  const usageMessage = 'role delete command requires role name as its argument';
  const role = requireSingleArg(context.args, usageMessage);
  await applyAndReport(
    context,
    { kind: 'remove role', role },
    'roleDelete',
    { role },
    `Role ${role} deleted`,
  );
}

export async function runRoleGet(context: CommandContext): Promise<void> {
  const usageMessage = 'role get command requires role name as its argument';
  const role = requireSingleArg(context.args, usageMessage);
  const bothApis = mergedAccountsReader(context);
  if (bothApis !== undefined) context.print(formatRole(role, await bothApis.permissionsOf(role)));
  else showRole(context, role, await context.caller.call('roleGet', { role }, context.callOptions));
}

function formatRole(name: string, { read, write }: Permissions): string {
  return `Role ${toByteString(name)}\nKV Read:\n${formatLines(read, '\t')}KV Write:\n${formatLines(write, '\t')}`;
}

function showRole({ show }: CommandContext, name: string, response: ResponseOf<'roleGet'>): void {
  const { perm, header } = response;
  const ranges = (access: keyof Permissions): readonly string[] =>
    perm.filter(({ permType }) => allowsAccess(permType, access)).map(formatRange);
  show({
    simple: () => formatRole(name, { read: ranges('read'), write: ranges('write') }),
    fields: () =>
      headerFields(header) +
      perm
        .map(({ permType, key, rangeEnd }) => {
          const type = permissionNames[permType] ?? String(permType);
          const keys = fieldLine('Key', key) + fieldLine('RangeEnd', rangeEnd);
          return `"PermType" :  ${type.toUpperCase()}\n${keys}`;
        })
        .join(''),
    ...messageRenderers(rpcs.roleGet.response, response),
  });
}

export async function runRoleList(context: CommandContext): Promise<void> {
  const { args, caller, callOptions, print, show } = context;
  requireArgCount(args, 0, 'role list command requires no arguments');
  const bothApis = mergedAccountsReader(context);
  if (bothApis !== undefined) {
    print(formatLines(await bothApis.roles()));
    return;
  }
  const response = await caller.call('roleList', {}, callOptions);
  const { roles, header } = response;
  show({
    simple: () => formatLines(roles),
    fields: () =>
      `${headerFields(header)}"Roles" :${roles.map((role) => ` ${quote(toByteString(role))}`).join('')}\n`,
    ...messageRenderers(rpcs.roleList.response, response),
  });
}

const permissionNames = ['read', 'write', 'readwrite'];

export async function runRoleGrantPermission(context: CommandContext): Promise<void> {
  const { args, flags } = context;
  const [name = '', type = '', key, end] = args;
  if (key === undefined) {
    const expectedArgs = 'role name, permission type, and key [endkey]';
    throw badArguments(`role grant command requires ${expectedArgs} as its argument`);
  }
  const permType = permissionNames.indexOf(type.toLowerCase());
  if (permType < 0) throw badArguments(`invalid permission type: ${type}`);
  const perm = { permType, ...parsePermissionRange(flags, key, end) };
  const [read, write] = [allowsAccess(permType, 'read'), allowsAccess(permType, 'write')];
  const change = {
    kind: 'set permission',
    role: name,
    pattern: rangeToPattern(perm),
    read,
    write,
  } as const;
  await applyAndReport(
    context,
    change,
    'roleGrantPermission',
    { name, perm },
    `Role ${name} updated`,
  );
}

export async function runRoleRevokePermission(context: CommandContext): Promise<void> {
  const { args, flags } = context;
  const [role = '', key, end] = args;
  if (key === undefined) {
    const expectedArgs = 'role name and key [endkey]';
    throw badArguments(`role revoke-permission command requires ${expectedArgs} as its argument`);
  }
  const range = parsePermissionRange(flags, key, end);
  const { rangeEnd } = range;
  const target =
    rangeEnd === ''
      ? `key ${key}`
      : `range [${key}, ${rangeEnd === openRangeEnd ? '<open ended>' : `${end ?? fromByteString(rangeEnd)})`}`;
  const successMessage = `Permission of ${target} is revoked from role ${role}`;
  const change = {
    kind: 'set permission',
    role,
    pattern: rangeToPattern(range),
    read: false,
    write: false,
  } as const;
  await applyAndReport(context, change, 'roleRevokePermission', { role, ...range }, successMessage);
}

function parsePermissionRange(
  flags: Flags,
  keyArg: string,
  end: string | undefined,
): { readonly key: string; readonly rangeEnd: string } {
  const [isPrefix, isFromKey] = [flags.bool('prefix'), flags.bool('from-key')];
  if (end !== undefined && keyArg !== '') {
    const flag = isPrefix ? '--prefix' : isFromKey ? '--from-key' : undefined;
    if (flag !== undefined) throw badArguments(`unexpected endkey argument with ${flag} flag`);
    return { key: toByteString(keyArg), rangeEnd: toByteString(end) };
  }
  if (isPrefix && isFromKey) {
    throw badArguments('--from-key and --prefix flags are mutually exclusive');
  }
  const key = toByteString(keyArg);
  if (key === '') return { key: openRangeEnd, rangeEnd: isPrefix || isFromKey ? openRangeEnd : '' };
  return { key, rangeEnd: isPrefix ? endOfPrefix(key) : isFromKey ? openRangeEnd : '' };
}

export async function runAuthEnable(context: CommandContext): Promise<void> {
  const { args, caller, callOptions, print } = context;
  requireArgCount(args, 0, 'auth enable command does not accept any arguments');
  await applyChange(context, { kind: 'enable' }, () => enableAuth(caller, callOptions));
  print('Authentication Enabled\n');
}

export async function runAuthDisable(context: CommandContext): Promise<void> {
  const { args, caller, callOptions, print } = context;
  requireArgCount(args, 0, 'auth disable command does not accept any arguments');
  await applyChange(context, { kind: 'disable' }, () =>
    caller.call('authDisable', {}, callOptions),
  );
  print('Authentication Disabled\n');
}

export async function runAuthStatus({
  args,
  bothApis,
  caller,
  callOptions,
  show,
}: CommandContext): Promise<void> {
  requireArgCount(args, 0, 'auth status command does not accept any arguments');
  const response = await caller.call('authStatus', {}, callOptions);
  const { enabled, authRevision, header } = response;
  show({
    simple: () => `Authentication Status: ${enabled}\nAuthRevision: ${authRevision}\n`,
    fields: () =>
      headerFields(header) +
      fieldLine('Enabled', enabled) +
      fieldLine('AuthRevision', authRevision),
    ...messageRenderers(rpcs.authStatus.response, response),
  });
  await bothApis?.warnIfAuthStatusDiffers(enabled);
}
