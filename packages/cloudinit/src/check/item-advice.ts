// Advice about users, SSH keys, files and manage_etc_hosts values that do not have the intended effect.
import { posix } from 'node:path';
import type { Advice } from './findings.js';
import { itemsOf, textOf } from './nodes.js';
import { whyNoKey } from './ssh-key.js';
import { valueOf } from '../read/tree.js';
import type { TreeNode } from '../read/tree-node.js';

export function adviseOnItems(root: TreeNode): Advice[] {
  return [
    ...adviseOnUsers(itemsOf(root, 'users')),
    ...adviseOnGroups(itemsOf(root, 'users')),
    ...adviseOnKeysBelow(root),
    ...adviseOnFiles(itemsOf(root, 'write_files')),
    ...adviseOnHosts(valueOf(root, 'manage_etc_hosts')),
  ];
}

function adviseOnFiles(files: readonly TreeNode[]): Advice[] {
  const lines = new Map<string, number>();
  return files.flatMap((file): Advice[] => {
    const path = textOf(file, 'path');
    if (path === '') return [{ rule: 'file-path', at: file.at, message: 'this file has no path' }];
    const at = valueOf(file, 'path')?.at ?? file.at;
    const real = posix.normalize(`/${path}`).replace(/^\/+/, '/');
    if (real.endsWith('/')) {
      const message = `"${path}" is not a file path`;
      return [{ rule: 'file-path', at, message, hint: 'use path: /DIR/NAME' }];
    }
    const first = lines.get(real);
    lines.set(real, at.line);
    if (first !== undefined) {
      const message = `${real} also appears on line ${first}: this entry overrides it`;
      return [{ rule: 'file-given-twice', at, message, hint: 'remove one of them' }];
    }
    // Detect two paths that a tool or a typo has concatenated, such as /etc/etc/hosts.
    const [, top = '', rest = ''] = /^(\/[^/]+)\/{1,2}(.*)$/.exec(path) ?? [];
    if (top === '' || !`/${rest}`.startsWith(`${top}/`)) return [];
    const message = `this path resolves to ${real}`;
    return [{ rule: 'file-path', at, message, hint: `did you mean /${rest}?` }];
  });
}

function adviseOnHosts(value: TreeNode | undefined): Advice[] {
  if (value?.kind !== 'scalar' || ['', 'localhost'].includes(value.text)) return [];
  const message = `"${value.text}" is not a valid value for manage_etc_hosts`;
  return [{ rule: 'etc-hosts', at: value.at, message, hint: 'use localhost, or remove the key' }];
}

function adviseOnUsers(users: readonly TreeNode[]): Advice[] {
  return users.flatMap((user, i) => {
    if (textOf(user, 'name') !== '') return [];
    const message = 'this user has no name and is skipped';
    const before = textOf(users[i - 1], 'name');
    const hint =
      before === ''
        ? 'add name: NAME'
        : `if these settings belong to "${before}", remove the hyphen`;
    return [{ rule: 'user-name', at: user.at, message, hint }];
  });
}

/** Groups that exist on CoreOS or on other common systems. */
const groups =
  'root bin daemon sys adm tty disk lp mem kmem wheel floppy mail news uucp man cron console audio cdrom dialout ' +
  'tape video cdrw usb users utmp nogroup nobody sudo docker core kvm input render staff games systemd-journal ' +
  'systemd-network systemd-resolve systemd-timesync etcd fleet rkt rkt-admin';

/**
 * A user with an unknown group is not created. Each user adds a group of the same name, which later
 * users may join.
 */
function adviseOnGroups(users: readonly TreeNode[]): Advice[] {
  const known = new Set(groups.split(' '));
  return users.flatMap((user) => {
    const list = valueOf(user, 'groups');
    const named = [...(list?.kind === 'list' ? list.items : []), valueOf(user, 'primary_group')];
    const name = textOf(user, 'name');
    const advice = named.flatMap((group): Advice[] => {
      if (group?.kind !== 'scalar' || group.text === '' || known.has(group.text)) return [];
      const message = `group "${group.text}" does not exist, so user ${name} is not created`;
      const hint = 'remove it, or use an existing group such as docker or sudo';
      return [{ rule: 'user-group', at: group.at, message, hint }];
    });
    known.add(name);
    return advice;
  });
}

/**
 * Checks ssh_authorized_keys at any depth, even where it is misplaced, because an invalid key stays
 * invalid once it is moved.
 */
function adviseOnKeysBelow(node: TreeNode): Advice[] {
  if (node.kind === 'list') return node.items.flatMap(adviseOnKeysBelow);
  if (node.kind !== 'map') return [];
  return node.entries.flatMap(({ key, value }) =>
    key === 'ssh_authorized_keys' ? adviseOnKeys(value) : adviseOnKeysBelow(value),
  );
}

function adviseOnKeys(keys: TreeNode): Advice[] {
  const items = keys.kind === 'list' ? keys.items : [];
  return items.flatMap((key): Advice[] => {
    const why = key.kind === 'scalar' ? whyNoKey(key.text) : 'it is empty';
    if (why === undefined) return [];
    const hint = 'copy the whole line from a public key file such as ~/.ssh/id_ed25519.pub';
    return [{ rule: 'ssh-key', at: key.at, message: `invalid SSH key: ${why}`, hint }];
  });
}
