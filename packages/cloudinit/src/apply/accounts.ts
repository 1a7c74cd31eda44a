// Manages users and their SSH keys by editing passwd, shadow, group and authorized_keys under a
// root directory. On CoreOS, useradd(8), chpasswd(8) and update-ssh-keys do this.
import { posix } from 'node:path';
import type { UserConfig } from '../config/cloud-config.js';
import { CloudinitError } from '../read/errors.js';

/** File access under a root directory. All paths are resolved against that root. */
export interface RootFiles {
  read(path: string): string | undefined;
  /**
   * `owner` is USER:GROUP, by name or ID. If the process lacks permission to change the owner, the
   * file stays owned by the current user.
   */
  write(path: string, text: string, mode: number, owner?: string): unknown;
  /** An existing directory is left unchanged. A new one appears with its mode and owner already set. */
  makeDir(path: string, mode: number, owner?: string): void;
  /**
   * Returns the sorted entry names, or an empty list if the directory does not exist. Omits the
   * temporary files that a killed run has left.
   */
  list(path: string): readonly string[];
}

const defaultPasswd = 'root:x:0:0:root:/root:/bin/bash\ncore:x:500:500::/home/core:/bin/bash\n';
const defaultShadow = 'root:*:15887:0:::::\ncore:*:15887:0:::::\n';
const defaultGroup =
  'root:x:0:root\nwheel:x:10:root,core\nsudo:x:150:core\nsystemd-journal:x:248:core\n' +
  'docker:x:233:core\ncore:x:500:core\n';

/**
 * Creates the user, or sets the password of one that exists. A user exists once passwd lists it, so
 * passwd is written last, and the next run completes an interrupted creation. Throws CloudinitError
 * E_APPLY.
 */
export function ensureUser(files: RootFiles, user: UserConfig): 'created' | 'exists' {
  validateUserFields(user);
  const passwd = parseTable(files.read('/etc/passwd') ?? defaultPasswd);
  if (passwd.has(user.name)) {
    if (user.passwd !== '') setPassword(files, user.name, user.passwd);
    return 'exists';
  }
  const groups = parseTable(files.read('/etc/group') ?? defaultGroup);
  for (const name of [...user.groups, user.primaryGroup]) {
    if (name !== '' && !groups.has(name)) {
      throw createUserError(user, `group '${name}' does not exist`);
    }
  }
  const home = resolveHomeDir(user);
  // Treat the ID of a group with this user's name as free. An interrupted attempt to create the user may
  // have added that group, and already given the home directory that ID.
  const usedIds = new Set(
    [...passwd, ...groups]
      .filter(([name]) => name !== user.name)
      .map(([, line]) => line.split(':')[2]),
  );
  let id = user.system ? 100 : 1000;
  while (usedIds.has(String(id))) id += 1;
  let gid = groups.get(user.primaryGroup)?.split(':')[2];
  if (gid === undefined && !user.noUserGroup) {
    // Unlike useradd, reuse a group with the user's name, because an interrupted attempt may have added it.
    gid = groups.get(user.name)?.split(':')[2] ?? String(id);
    if (!groups.has(user.name)) groups.set(user.name, `${user.name}:x:${gid}:`);
  }
  for (const name of user.groups) {
    const line = groups.get(name) ?? '';
    if (line.split(':')[3]?.split(',').includes(user.name) === true) continue;
    groups.set(name, `${line}${line.endsWith(':') ? '' : ','}${user.name}`);
  }
  const shell = user.shell === '' ? '/bin/bash' : user.shell;
  // A user without a primary group belongs to "users" (GID 100).
  const line = [user.name, 'x', id, gid ?? 100, user.gecos, home, shell].join(':');
  files.write('/etc/group', formatTable(groups), 0o644);
  setPassword(files, user.name, user.passwd === '' ? '*' : user.passwd);
  if (!user.noCreateHome) files.makeDir(home, 0o755, `${id}:${gid ?? 100}`);
  files.write('/etc/passwd', formatTable(passwd.set(user.name, line)), 0o644);
  return 'created';
}

/** Replaces the key set named `keyName`, then rebuilds authorized_keys from all of the user's key sets. */
export function authorizeKeys(
  files: RootFiles,
  user: string,
  keyName: string,
  keys: readonly string[],
): void {
  const passwd = parseTable(files.read('/etc/passwd') ?? defaultPasswd);
  const [, , uid = '', gid = '', , home = `/home/${user}`] = passwd.get(user)?.split(':') ?? [];
  const owner = uid === '' ? '' : `${uid}:${gid}`;
  const sshDir = posix.join('/', home, '.ssh');
  const text = `${keys.map((key) => key.trim()).join('\n')}\n`;
  files.makeDir(sshDir, 0o700, owner);
  files.makeDir(`${sshDir}/authorized_keys.d`, 0o700, owner);
  files.write(`${sshDir}/authorized_keys.d/${keyName}`, text, 0o600, owner);
  const keySetNames = files.list(`${sshDir}/authorized_keys.d`);
  const keySets = keySetNames.map(
    (name) => files.read(`${sshDir}/authorized_keys.d/${name}`) ?? '',
  );
  files.write(`${sshDir}/authorized_keys`, keySets.join(''), 0o600, owner);
}

/**
 * Resolves `user[:group]` or `:group` to numeric IDs. An omitted part yields an undefined ID, which
 * means "leave unchanged". Returns undefined if a name is unknown.
 */
export function resolveOwnerIds(
  files: RootFiles,
  owner: string,
): { readonly uid: number | undefined; readonly gid: number | undefined } | undefined {
  const [user = '', group] = owner.split(':');
  const uid = lookUpId(files.read('/etc/passwd') ?? defaultPasswd, user);
  const gid = lookUpId(files.read('/etc/group') ?? defaultGroup, group ?? '');
  const isUnknown = (name: string | undefined, id: number | undefined): boolean =>
    name !== undefined && name !== '' && id === undefined;
  return isUnknown(user, uid) || isUnknown(group, gid) ? undefined : { uid, gid };
}

function lookUpId(table: string, name: string): number | undefined {
  if (name === '') return undefined;
  if (/^\d+$/.test(name)) return Number(name);
  const id = parseTable(table).get(name)?.split(':')[2];
  return id === undefined ? undefined : Number(id);
}

function setPassword(files: RootFiles, name: string, hash: string): void {
  const shadow = parseTable(files.read('/etc/shadow') ?? defaultShadow);
  shadow.set(name, `${name}:${hash}:15887:0:99999:7:::`);
  files.write('/etc/shadow', formatTable(shadow), 0o600);
}

function resolveHomeDir(user: UserConfig): string {
  return user.homedir === '' ? `/home/${user.name}` : posix.join('/', user.homedir);
}

/** Rejects field values that would corrupt a line of passwd or shadow, or inject another account. */
export function validateUserFields(user: UserConfig): void {
  if (!/^[A-Za-z_][A-Za-z0-9_.-]{0,31}\$?$/.test(user.name)) {
    throw createUserError(user, `invalid user name '${user.name}'`);
  }
  const fields = { passwd: user.passwd, gecos: user.gecos, homedir: user.homedir };
  for (const [field, text] of Object.entries({ ...fields, shell: user.shell })) {
    if (/[:\n\r\0]/.test(text))
      throw createUserError(user, `invalid ${field}: it contains ":" or a line break`);
  }
}

function createUserError(user: UserConfig, reason: string): CloudinitError {
  const message = `line ${user.line}: Failed creating user '${user.name}': ${reason}`;
  return new CloudinitError('E_APPLY', message);
}

function parseTable(table: string): Map<string, string> {
  const lines = table.split('\n').filter((line) => line !== '');
  return new Map(lines.map((line) => [line.slice(0, line.indexOf(':')), line]));
}

function formatTable(table: ReadonlyMap<string, string>): string {
  return [...table.values()].map((line) => `${line}\n`).join('');
}
