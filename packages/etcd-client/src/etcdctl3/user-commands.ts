// Users, roles and their rights, and whether they count.
import { failures, rpcs } from '@corral/etcd3';
import type { Permission, RpcName } from '@corral/etcd3';
import type { RequestOf, ResponseOf } from '../v3/caller.js';
import { endOfPrefix } from '../v3/bytes.js';
import { isEtcd3Failure } from '../v3/errors.js';
import { bytesOf, textOf } from '../command-line/bytes.js';
import { badArguments } from './exit.js';
import type { Context } from './context.js';
import { fieldLine, headerFields, messageForms } from './display.js';
import { exactly, onlyWord } from './flags.js';
import type { Flags } from './flags.js';
import { quoted } from './go-text.js';

const openEnd = '\0';

/** For answers that say no more than that it is done. */
async function change<Name extends RpcName>(
  { caller, limits, show }: Context,
  name: Name,
  request: RequestOf<Name>,
  said: string,
): Promise<void> {
  const answer = await caller.call(name, request, limits);
  const { header } = answer;
  show({
    simple: () => `${bytesOf(said)}\n`,
    fields: () => headerFields(header),
    ...messageForms(rpcs[name].response as never, answer as never),
  });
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
  await change(context, 'userAdd', request, `User ${name} created`);
}

/** Typed twice, or with --interactive=false the first word of a line. */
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
  await change(context, 'userDelete', { name }, `User ${name} deleted`);
}

export async function runUserGet(context: Context): Promise<void> {
  const { words, flags, caller, limits, print, show } = context;
  const name = onlyWord(words, 'user get command requires user name as its argument');
  const answer = await caller.call('userGet', { name }, limits);
  const { roles } = answer;
  if (!flags.bool('detail')) {
    show({
      simple: () => bytesOf(`User: ${name}\nRoles:${roles.map((role) => ` ${role}`).join('')}\n`),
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

export async function runUserList({ words, caller, limits, show }: Context): Promise<void> {
  exactly(words, 0, 'user list command requires no arguments');
  const answer = await caller.call('userList', {}, limits);
  show({
    simple: () => bytesOf(answer.users.map((name) => `${name}\n`).join('')),
    ...messageForms(rpcs.userList.response, answer),
  });
}

export async function runUserPasswd(context: Context): Promise<void> {
  const missing = 'user passwd command requires user name as its argument';
  const name = onlyWord(context.words, missing);
  const request = { name, password: await newPassword(context, name) };
  await change(context, 'userChangePassword', request, 'Password updated');
}

export async function runUserGrantRole(context: Context): Promise<void> {
  const missing = 'user grant command requires user name and role name as its argument';
  const [user = '', role = ''] = exactly(context.words, 2, missing);
  await change(context, 'userGrantRole', { user, role }, `Role ${role} is granted to user ${user}`);
}

export async function runUserRevokeRole(context: Context): Promise<void> {
  const missing = 'user revoke-role requires user name and role name as its argument';
  const [name = '', role = ''] = exactly(context.words, 2, missing);
  await change(
    context,
    'userRevokeRole',
    { name, role },
    `Role ${role} is revoked from user ${name}`,
  );
}

export async function runRoleAdd(context: Context): Promise<void> {
  const missing = 'role add command requires role name as its argument';
  const name = onlyWord(context.words, missing);
  await change(context, 'roleAdd', { name }, `Role ${name} created`);
}

export async function runRoleDelete(context: Context): Promise<void> {
  const missing = 'role delete command requires role name as its argument';
  const role = onlyWord(context.words, missing);
  await change(context, 'roleDelete', { role }, `Role ${role} deleted`);
}

export async function runRoleGet(context: Context): Promise<void> {
  const missing = 'role get command requires role name as its argument';
  const role = onlyWord(context.words, missing);
  showRole(context, role, await context.caller.call('roleGet', { role }, context.limits));
}

function showRole({ show }: Context, name: string, answer: ResponseOf<'roleGet'>): void {
  const { perm, header } = answer;
  const rights = (allowed: readonly number[]): string =>
    perm
      .filter(({ permType }) => allowed.includes(permType))
      .map((permission) => `\t${rangeText(permission)}\n`)
      .join('');
  show({
    simple: () => `Role ${bytesOf(name)}\nKV Read:\n${rights([0, 2])}KV Write:\n${rights([1, 2])}`,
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

function rangeText({ key, rangeEnd }: Pick<Permission, 'key' | 'rangeEnd'>): string {
  if (rangeEnd === '') return key;
  const prefix = endOfPrefix(key) === rangeEnd ? ` (prefix ${key})` : '';
  return `[${key}, ${rangeEnd === openEnd ? '<open ended>' : `${rangeEnd})`}${prefix}`;
}

export async function runRoleList({ words, caller, limits, show }: Context): Promise<void> {
  exactly(words, 0, 'role list command requires no arguments');
  const answer = await caller.call('roleList', {}, limits);
  const { roles, header } = answer;
  show({
    simple: () => bytesOf(roles.map((name) => `${name}\n`).join('')),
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
  await change(context, 'roleGrantPermission', { name, perm }, `Role ${name} updated`);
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
  await change(context, 'roleRevokePermission', { role, ...range }, said);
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

/** Makes the role root for the user root where that is what is missing. */
export async function runAuthEnable({ words, caller, limits, print }: Context): Promise<void> {
  exactly(words, 0, 'auth enable command does not accept any arguments');
  try {
    await caller.call('authEnable', {}, limits);
  } catch (error) {
    if (!isEtcd3Failure(error, failures.rootRoleMissing)) throw error;
    await caller.call('roleAdd', { name: 'root' }, limits).catch((refused: unknown) => {
      if (!isEtcd3Failure(refused, failures.roleExists)) throw refused;
    });
    await caller.call('userGrantRole', { user: 'root', role: 'root' }, limits);
    await caller.call('authEnable', {}, limits);
  }
  print('Authentication Enabled\n');
}

export async function runAuthDisable({ words, caller, limits, print }: Context): Promise<void> {
  exactly(words, 0, 'auth disable command does not accept any arguments');
  await caller.call('authDisable', {}, limits);
  print('Authentication Disabled\n');
}

export async function runAuthStatus({ words, caller, limits, show }: Context): Promise<void> {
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
}
