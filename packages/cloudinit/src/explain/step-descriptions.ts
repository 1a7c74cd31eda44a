// English descriptions of individual steps.
import { splitKeyFields, findSshKeyProblem } from '../check/advice/ssh-key.js';
import type { UserConfig } from '../config/cloud-config.js';
import { unitCommands } from '../config/unit-commands.js';

const listedKeysMax = 3;

export function isBuiltinUser(name: string): boolean {
  return ['root', 'core'].includes(name);
}

export const etcHostsDescription = 'maps the host name to 127.0.0.1 in /etc/hosts';

export function describeCommand(command: string, unit: string): string {
  return unitCommands[command]?.(unit) ?? `${command} ${unit}`;
}

/** If the user already exists on CoreOS, only the password is set. */
export function describeUser(user: UserConfig): string {
  const { name, passwd, groups, primaryGroup, shell, homedir, system, noCreateHome } = user;
  if (isBuiltinUser(name)) {
    return passwd === ''
      ? `leaves user ${name} unchanged: it already exists on CoreOS`
      : `sets the password of user ${name}`;
  }
  const allGroups = [...new Set([primaryGroup, ...groups])].filter((group) => group !== '');
  const details = [
    passwd === '' ? 'without a password' : 'with a password',
    ...(allGroups.length === 0
      ? []
      : [`in ${allGroups.length === 1 ? 'group' : 'groups'} ${allGroups.join(', ')}`]),
    ...(shell === '' ? [] : [`shell ${shell}`]),
    ...(noCreateHome ? ['no home directory'] : homedir === '' ? [] : [`home ${homedir}`]),
  ];
  return `creates ${system ? 'system user' : 'user'} ${name}: ${details.join('; ')}`;
}

export function describeKeys(user: string, keys: readonly string[]): string {
  const validKeys = keys.filter((key) => findSshKeyProblem(key) === undefined);
  const invalidCount = keys.length - validKeys.length;
  const invalidSuffix =
    invalidCount === 0
      ? ''
      : `; ${invalidCount} of the lines ${invalidCount === 1 ? 'is' : 'are'} not valid`;
  if (validKeys.length === 0) return `writes no usable SSH key for ${user}${invalidSuffix}`;
  const names = validKeys.slice(0, listedKeysMax).map(formatKeyName);
  if (validKeys.length > listedKeysMax) names.push(`${validKeys.length - listedKeysMax} more`);
  const count = validKeys.length === 1 ? 'an SSH key' : `${validKeys.length} SSH keys`;
  return `authorizes ${count} for ${user}: ${names.join(', ')}${invalidSuffix}`;
}

/** Formats the mode in octal, such as "0644". The owner defaults to "root". */
export function formatModeAndOwner({
  mode,
  owner,
}: {
  readonly mode: number;
  readonly owner: string;
}): {
  readonly mode: string;
  readonly owner: string;
} {
  return {
    mode: mode.toString(8).padStart(4, '0'),
    owner: owner === '' ? 'root' : owner,
  };
}

/**
 * Identifies a key by its comment, which is how people recognize their keys, or by its type if it
 * has no comment.
 */
export function formatKeyName(key: string): string {
  const [type = '', , ...comment] = splitKeyFields(key);
  return comment.length === 0 ? `a key of type ${type}` : comment.join(' ');
}
