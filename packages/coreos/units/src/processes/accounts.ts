// Looks up the accounts for User= and Group= in a root directory. (passwd(5), group(5),
// systemd.exec(5))
import { readFileWithLimit } from '../files/size-limit.js';
import { pathExists, resolveInRoot } from '../files/root-paths.js';
import { ExecError } from './exec-error.js';

export type Account = {
  readonly name: string;
  readonly uid: number;
  readonly gid: number;
  readonly home: string;
  readonly shell: string;
};

/**
 * Returns the account that a process runs as. `user` and `group` may be names or numeric IDs.
 * Throws `ExecError` if either does not exist.
 */
export function findAccount(
  root: string,
  user: string | undefined,
  group: string | undefined,
): Account {
  const account = user === undefined ? superuser : findUser(root, user);
  if (group === undefined) return account;
  const fields = findEntry(root, '/etc/group', group);
  const gid = fields?.[2] ?? (isNumber(group) ? group : undefined);
  if (gid === undefined) throw unknownAccountError('Group', group);
  return { ...account, gid: Number(gid) };
}

export function accountEnvironment(account: Account): Record<string, string> {
  const { name, home, shell } = account;
  return { HOME: home, USER: name, LOGNAME: name, SHELL: shell };
}

const superuser: Account = { name: 'root', uid: 0, gid: 0, home: '/root', shell: '/bin/sh' };

function findUser(root: string, user: string): Account {
  const fields = findEntry(root, '/etc/passwd', user);
  if (fields !== undefined) {
    const [name = '', , uid, gid, , home = '', shell = ''] = fields;
    return {
      name,
      uid: Number(uid),
      gid: Number(gid),
      home: home === '' ? '/' : home,
      shell: shell === '' ? '/bin/sh' : shell,
    };
  }
  if (user === superuser.name || user === '0') return superuser;
  if (!isNumber(user)) throw unknownAccountError('User', user);
  return { name: user, uid: Number(user), gid: Number(user), home: '/', shell: '/bin/sh' };
}

/** Finds an entry by name, or else by numeric ID. */
function findEntry(root: string, file: string, nameOrId: string): readonly string[] | undefined {
  const hostPath = resolveInRoot(root, file);
  if (!pathExists(hostPath)) return undefined;
  const lines = readFileWithLimit(hostPath, file)
    .toString()
    .split('\n')
    .map((line) => line.split(':'))
    .filter(([name, , id]) => name !== '' && isNumber(id ?? ''));
  return lines.find(([name]) => name === nameOrId) ?? lines.find(([, , id]) => id === nameOrId);
}

function isNumber(text: string): boolean {
  return /^\d{1,10}$/.test(text);
}

function unknownAccountError(option: 'User' | 'Group', name: string): ExecError {
  const [statusName, code] =
    option === 'User' ? (['USER', 217] as const) : (['GROUP', 216] as const);
  const remedy = 'Add it to the cloud-config, under users';
  return new ExecError(
    statusName,
    `${option}=${name} does not exist on this node (${code}/${statusName}). ${remedy}`,
  );
}
