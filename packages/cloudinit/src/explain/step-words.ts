// English descriptions of individual steps.
import { keyFields, whyNoKey } from '../check/ssh-key.js';
import type { UserConfig } from '../config/cloud-config.js';

const namedKeysMax = 3;

/** Whether the user already exists on CoreOS before any cloud-config is applied. */
export function isShippedUser(name: string): boolean {
  return ['root', 'core'].includes(name);
}

export const hostsWords = 'maps the host name to 127.0.0.1 in /etc/hosts';

const commands: Readonly<Record<string, (unit: string) => string>> = {
  start: (unit) => `starts ${unit}`,
  stop: (unit) => `stops ${unit}`,
  restart: (unit) => `restarts ${unit}`,
  reload: (unit) => `reloads ${unit}`,
  'try-restart': (unit) => `restarts ${unit} if it is running`,
  'reload-or-restart': (unit) => `reloads ${unit}, or restarts it`,
  'reload-or-try-restart': (unit) => `reloads ${unit}, or restarts it if it is running`,
};

export function commandWords(command: string, unit: string): string {
  return commands[command]?.(unit) ?? `${command} ${unit}`;
}

/** For a user that already exists, only the password is set. */
export function userWords(user: UserConfig): string {
  const { name, passwd, groups, primaryGroup, shell, homedir, system, noCreateHome } = user;
  if (isShippedUser(name)) {
    return passwd === ''
      ? `leaves user ${name} unchanged: it already exists on CoreOS`
      : `sets the password of user ${name}`;
  }
  const all = [...new Set([primaryGroup, ...groups])].filter((group) => group !== '');
  const facts = [
    passwd === '' ? 'without a password' : 'with a password',
    ...(all.length === 0 ? [] : [`in ${all.length === 1 ? 'group' : 'groups'} ${all.join(', ')}`]),
    ...(shell === '' ? [] : [`shell ${shell}`]),
    ...(noCreateHome ? ['no home directory'] : homedir === '' ? [] : [`home ${homedir}`]),
  ];
  return `creates ${system ? 'system user' : 'user'} ${name}: ${facts.join('; ')}`;
}

export function keysWords(user: string, keys: readonly string[]): string {
  const good = keys.filter((key) => whyNoKey(key) === undefined);
  const bad = keys.length - good.length;
  const unusable = bad === 0 ? '' : `; ${bad} of the lines ${bad === 1 ? 'is' : 'are'} not valid`;
  if (good.length === 0) return `writes no usable SSH key for ${user}${unusable}`;
  const names = good.slice(0, namedKeysMax).map(keyName);
  if (good.length > namedKeysMax) names.push(`${good.length - namedKeysMax} more`);
  const count = good.length === 1 ? 'an SSH key' : `${good.length} SSH keys`;
  return `authorizes ${count} for ${user}: ${names.join(', ')}${unusable}`;
}

/** Formats the mode in octal, such as "0644". The owner defaults to "root". */
export function rightsOf({ mode, owner }: { readonly mode: number; readonly owner: string }): {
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
export function keyName(key: string): string {
  const [type = '', , ...comment] = keyFields(key);
  return comment.length === 0 ? `a key of type ${type}` : comment.join(' ');
}
