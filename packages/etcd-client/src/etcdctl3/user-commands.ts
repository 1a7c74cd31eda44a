// The v3 `user`, `role` and `auth` commands.
import { rpcs } from '@corral/etcd3';
import type { RpcName } from '@corral/etcd3';
import type { Permissions } from '../auth.js';
import type { Change } from '../both-apis/accounts.js';
import type { BothAccounts } from '../both-apis/both-accounts.js';
import { openEnd, patternOf, rangeText } from '../both-apis/key-patterns.js';
import { allows, enableAuth } from '../both-apis/v3-accounts.js';
import type { RequestOf, ResponseOf } from '../v3/caller.js';
import { endOfPrefix } from '../v3/bytes.js';
import { bytesOf, textOf } from '../command-line/bytes.js';
import { badArguments } from './exit.js';
import type { Context } from './context.js';
import { fieldLine, headerFields, messageForms } from './display.js';
import { exactly, onlyWord } from './flags.js';
import type { Flags } from './flags.js';
import { quoted } from './go-text.js';

/**
 * Runs `request`, which applies the change to the v3 API, and also applies it to v2 if both APIs
 * are in use. Resolves to undefined if only v2 needed changing.
 */
function apply<T>(
  { both }: Context,
  change: Change,
  request: () => Promise<T>,
): Promise<T | undefined> {
  return both === undefined ? request() : both.change(change, request);
}

/** Applies a change whose response carries no data, and prints `successMessage`. */
async function change<Name extends RpcName>(
  context: Context,
  meaning: Change,
  name: Name,
  request: RequestOf<Name>,
  said: string,
): Promise<void> {
  const { caller, limits, show } = context;
  const answer = await apply(context, meaning, () => caller.call(name, request, limits));
  show({
    simple: () => `${bytesOf(said)}\n`,
    fields: () => headerFields(answer?.header),
    ...messageForms(rpcs[name].response as never, (answer ?? {}) as never),
  });
}

/** Only the simple format merges both APIs. The other formats print a v3 response, so they show v3 alone. */
function readsBoth({ both, form }: Context): BothAccounts | undefined {
  return form === 'simple' ? both : undefined;
}

function lines(names: readonly string[], indent = ''): string {
  return bytesOf(names.map((name) => `${indent}${name}\n`).join(''));
}

export async function runUserAdd(context: Context): Promise<void> {
  const { words, flags } = context;
  const missing = 'user add command requires user name as its argument';
  const given = onlyWord(words, missing);
  const noPassword = flags.bool('no-password');
  const colon = given.indexOf(':');
  const isSplit = !noPassword && flags.text('new-user-password') === '' && colon >= 0;
  const name = isSplit ? given.slice(0, colon) : given;
  if (isSplit && name === '') throw badArguments('empty user name is not allowed');
  const password = noPassword
    ? ''
    : isSplit
      ? given.slice(colon + 1)
      : flags.text('new-user-password') || (await newPassword(context, name));
  const request = { name, password, options: { noPassword } };
  await change(
    context,
    { kind: 'add user', user: name, password },
    'userAdd',
    request,
    `User ${name} created`,
  );
}

/** Prompts for the password twice. With --interactive=false, reads the first word of a line instead. */
async function newPassword({ flags, io }: Context, name: string): Promise<string> {
  if (!flags.bool('interactive')) return (await io.readLine()).trim().split(/\s/)[0] ?? '';
  const password = await io.readPassword(`Password of ${name}: `);
  if (password === '') throw badArguments('empty password');
  const again = await io.readPassword(`Type password of ${name} again for confirmation: `);
  if (password !== again) throw badArguments('given passwords are different');
  return password;
}

export async function runUserDelete(context: Context): Promise<void> {
  const missing = 'user delete command requires user name as its argument';
  const name = onlyWord(context.words, missing);
  await change(
    context,
    { kind: 'remove user', user: name },
    'userDelete',
    { name },
    `User ${name} deleted`,
  );
}

export async function runUserGet(context: Context): Promise<void> {
  const { words, flags, caller, limits, print, show } = context;
  const name = onlyWord(words, 'user get command requires user name as its argument');
  const userText = (roles: readonly string[]): string =>
    bytesOf(`User: ${name}\nRoles:${roles.map((role) => ` ${role}`).join('')}\n`);
  const both = flags.bool('detail') ? undefined : readsBoth(context);
  if (both !== undefined) {
    print(userText(await both.rolesOf(name)));
    return;
  }
  const answer = await caller.call('userGet', { name }, limits);
  const { roles } = answer;
  if (!flags.bool('detail')) {
    show({
      simple: () => userText(roles),
      ...messageForms(rpcs.userGet.response, answer),
    });
    return;
  }
  print(bytesOf(`User: ${name}\n`));
  for (const role of roles) {
    print('\n');
    showRole(context, role, await caller.call('roleGet', { role }, limits));
  }
}

export async function runUserList(context: Context): Promise<void> {
  const { words, caller, limits, print, show } = context;
  exactly(words, 0, 'user list command requires no arguments');
  const both = readsBoth(context);
  if (both !== undefined) {
    print(lines(await both.users()));
    return;
  }
  const answer = await caller.call('userList', {}, limits);
  show({
    simple: () => lines(answer.users),
    ...messageForms(rpcs.userList.response, answer),
  });
}

export async function runUserPasswd(context: Context): Promise<void> {
  const missing = 'user passwd command requires user name as its argument';
  const name = onlyWord(context.words, missing);
  const password = await newPassword(context, name);
  const meaning = { kind: 'set password', user: name, password } as const;
  await change(context, meaning, 'userChangePassword', { name, password }, 'Password updated');
}

export async function runUserGrantRole(context: Context): Promise<void> {
  const missing = 'user grant command requires user name and role name as its argument';
  const [user = '', role = ''] = exactly(context.words, 2, missing);
  const said = `Role ${role} is granted to user ${user}`;
  await change(
    context,
    { kind: 'grant roles', user, roles: [role] },
    'userGrantRole',
    { user, role },
    said,
  );
}

export async function runUserRevokeRole(context: Context): Promise<void> {
  const missing = 'user revoke-role requires user name and role name as its argument';
  const [name = '', role = ''] = exactly(context.words, 2, missing);
  await change(
    context,
    { kind: 'revoke roles', user: name, roles: [role] },
    'userRevokeRole',
    { name, role },
    `Role ${role} is revoked from user ${name}`,
  );
}

export async function runRoleAdd(context: Context): Promise<void> {
  const missing = 'role add command requires role name as its argument';
  const name = onlyWord(context.words, missing);
  await change(
    context,
    { kind: 'add role', role: name },
    'roleAdd',
    { name },
    `Role ${name} created`,
  );
}

export async function runRoleDelete(context: Context): Promise<void> {
  const missing = 'role delete command requires role name as its argument';
  const role = onlyWord(context.words, missing);
  await change(
    context,
    { kind: 'remove role', role },
    'roleDelete',
    { role },
    `Role ${role} deleted`,
  );
}

export async function runRoleGet(context: Context): Promise<void> {
  const missing = 'role get command requires role name as its argument';
  const role = onlyWord(context.words, missing);
  const both = readsBoth(context);
  if (both !== undefined) context.print(roleText(role, await both.permissionsOf(role)));
  else showRole(context, role, await context.caller.call('roleGet', { role }, context.limits));
}

function roleText(name: string, { read, write }: Permissions): string {
  return `Role ${bytesOf(name)}\nKV Read:\n${lines(read, '\t')}KV Write:\n${lines(write, '\t')}`;
}

function showRole({ show }: Context, name: string, answer: ResponseOf<'roleGet'>): void {
  const { perm, header } = answer;
  const ranges = (access: keyof Permissions): readonly string[] =>
    perm.filter(({ permType }) => allows(permType, access)).map(rangeText);
  show({
    simple: () => roleText(name, { read: ranges('read'), write: ranges('write') }),
    fields: () =>
      headerFields(header) +
      perm
        .map(({ permType, key, rangeEnd }) => {
          const type = permissionNames[permType] ?? String(permType);
          const keys = fieldLine('Key', key) + fieldLine('RangeEnd', rangeEnd);
          return `"PermType" :  ${type.toUpperCase()}\n${keys}`;
        })
        .join(''),
    ...messageForms(rpcs.roleGet.response, answer),
  });
}

export async function runRoleList(context: Context): Promise<void> {
  const { words, caller, limits, print, show } = context;
  exactly(words, 0, 'role list command requires no arguments');
  const both = readsBoth(context);
  if (both !== undefined) {
    print(lines(await both.roles()));
    return;
  }
  const answer = await caller.call('roleList', {}, limits);
  const { roles, header } = answer;
  show({
    simple: () => lines(roles),
    fields: () =>
      `${headerFields(header)}"Roles" :${roles.map((role) => ` ${quoted(bytesOf(role))}`).join('')}\n`,
    ...messageForms(rpcs.roleList.response, answer),
  });
}

const permissionNames = ['read', 'write', 'readwrite'];

export async function runRoleGrantPermission(context: Context): Promise<void> {
  const { words, flags } = context;
  const [name = '', type = '', key, end] = words;
  if (key === undefined) {
    const wanted = 'role name, permission type, and key [endkey]';
    throw badArguments(`role grant command requires ${wanted} as its argument`);
  }
  const permType = permissionNames.indexOf(type.toLowerCase());
  if (permType < 0) throw badArguments(`invalid permission type: ${type}`);
  const perm = { permType, ...grantedRange(flags, key, end) };
  const [read, write] = [allows(permType, 'read'), allows(permType, 'write')];
  const meaning = {
    kind: 'set permission',
    role: name,
    pattern: patternOf(perm),
    read,
    write,
  } as const;
  await change(context, meaning, 'roleGrantPermission', { name, perm }, `Role ${name} updated`);
}

export async function runRoleRevokePermission(context: Context): Promise<void> {
  const { words, flags } = context;
  const [role = '', key, end] = words;
  if (key === undefined) {
    const wanted = 'role name and key [endkey]';
    throw badArguments(`role revoke-permission command requires ${wanted} as its argument`);
  }
  const range = grantedRange(flags, key, end);
  const { rangeEnd } = range;
  const what =
    rangeEnd === ''
      ? `key ${key}`
      : `range [${key}, ${rangeEnd === openEnd ? '<open ended>' : `${end ?? textOf(rangeEnd)})`}`;
  const said = `Permission of ${what} is revoked from role ${role}`;
  const meaning = {
    kind: 'set permission',
    role,
    pattern: patternOf(range),
    read: false,
    write: false,
  } as const;
  await change(context, meaning, 'roleRevokePermission', { role, ...range }, said);
}

function grantedRange(
  flags: Flags,
  word: string,
  end: string | undefined,
): { readonly key: string; readonly rangeEnd: string } {
  const [isPrefix, isFromKey] = [flags.bool('prefix'), flags.bool('from-key')];
  if (end !== undefined && word !== '') {
    const flag = isPrefix ? '--prefix' : isFromKey ? '--from-key' : undefined;
    if (flag !== undefined) throw badArguments(`unexpected endkey argument with ${flag} flag`);
    return { key: bytesOf(word), rangeEnd: bytesOf(end) };
  }
  if (isPrefix && isFromKey) {
    throw badArguments('--from-key and --prefix flags are mutually exclusive');
  }
  const key = bytesOf(word);
  if (key === '') return { key: openEnd, rangeEnd: isPrefix || isFromKey ? openEnd : '' };
  return { key, rangeEnd: isPrefix ? endOfPrefix(key) : isFromKey ? openEnd : '' };
}

export async function runAuthEnable(context: Context): Promise<void> {
  const { words, caller, limits, print } = context;
  exactly(words, 0, 'auth enable command does not accept any arguments');
  await apply(context, { kind: 'enable' }, () => enableAuth(caller, limits));
  print('Authentication Enabled\n');
}

export async function runAuthDisable(context: Context): Promise<void> {
  const { words, caller, limits, print } = context;
  exactly(words, 0, 'auth disable command does not accept any arguments');
  await apply(context, { kind: 'disable' }, () => caller.call('authDisable', {}, limits));
  print('Authentication Disabled\n');
}

export async function runAuthStatus({ words, both, caller, limits, show }: Context): Promise<void> {
  exactly(words, 0, 'auth status command does not accept any arguments');
  const answer = await caller.call('authStatus', {}, limits);
  const { enabled, authRevision, header } = answer;
  show({
    simple: () => `Authentication Status: ${enabled}\nAuthRevision: ${authRevision}\n`,
    fields: () =>
      headerFields(header) +
      fieldLine('Enabled', enabled) +
      fieldLine('AuthRevision', authRevision),
    ...messageForms(rpcs.authStatus.response, answer),
  });
  await both?.compareSwitch(enabled);
}
