// Advice about users, SSH keys, files and manage_etc_hosts values that do not have the intended effect.
import { posix } from 'node:path';
import type { Advice } from '../findings/findings.js';
import { getMapItems, getText } from './tree-accessors.js';
import { findSshKeyProblem } from './ssh-key.js';
import { getValue } from '../../read/tree.js';
import type { TreeNode } from '../../read/tree-node.js';

export function adviseOnUsersAndFiles(root: TreeNode): Advice[] {
  return [
    ...adviseOnUsers(getMapItems(root, 'users')),
    ...adviseOnGroups(getMapItems(root, 'users')),
    ...adviseOnNestedSshKeys(root),
    ...adviseOnFiles(getMapItems(root, 'write_files')),
    ...adviseOnEtcHosts(getValue(root, 'manage_etc_hosts')),
  ];
}

function adviseOnFiles(files: readonly TreeNode[]): Advice[] {
  const lineByPath = new Map<string, number>();
  return files.flatMap((file): Advice[] => {
    const path = getText(file, 'path');
    if (path === '')
      return [{ rule: 'file-path', position: file.position, message: 'this file has no path' }];
    const position = getValue(file, 'path')?.position ?? file.position;
    const normalizedPath = posix.normalize(`/${path}`).replace(/^\/+/, '/');
    if (normalizedPath.endsWith('/')) {
      const message = `"${path}" is not a file path`;
      return [{ rule: 'file-path', position, message, hint: 'use path: /DIR/NAME' }];
    }
    const previousLine = lineByPath.get(normalizedPath);
    lineByPath.set(normalizedPath, position.line);
    if (previousLine !== undefined) {
      const message = `${normalizedPath} also appears on line ${previousLine}: this entry overrides it`;
      return [{ rule: 'file-given-twice', position, message, hint: 'remove one of them' }];
    }
    // Detect two paths that a tool or a typo has concatenated, such as /etc/etc/hosts.
    const [, topDir = '', rest = ''] = /^(\/[^/]+)\/{1,2}(.*)$/.exec(path) ?? [];
    if (topDir === '' || !`/${rest}`.startsWith(`${topDir}/`)) return [];
    const message = `this path resolves to ${normalizedPath}`;
    return [{ rule: 'file-path', position, message, hint: `did you mean /${rest}?` }];
  });
}

function adviseOnEtcHosts(value: TreeNode | undefined): Advice[] {
  if (value?.kind !== 'scalar' || ['', 'localhost'].includes(value.text)) return [];
  const message = `"${value.text}" is not a valid value for manage_etc_hosts`;
  return [
    {
      rule: 'etc-hosts',
      position: value.position,
      message,
      hint: 'use localhost, or remove the key',
    },
  ];
}

function adviseOnUsers(users: readonly TreeNode[]): Advice[] {
  return users.flatMap((user, i) => {
    if (getText(user, 'name') !== '') return [];
    const message = 'this user has no name and is skipped';
    const previousName = getText(users[i - 1], 'name');
    const hint =
      previousName === ''
        ? 'add name: NAME'
        : `if these settings belong to "${previousName}", remove the hyphen`;
    return [{ rule: 'user-name', position: user.position, message, hint }];
  });
}

/** Groups that exist on CoreOS or on other common systems. */
const standardGroups =
  'root bin daemon sys adm tty disk lp mem kmem wheel floppy mail news uucp man cron console audio cdrom dialout ' +
  'tape video cdrw usb users utmp nogroup nobody sudo docker core kvm input render staff games systemd-journal ' +
  'systemd-network systemd-resolve systemd-timesync etcd fleet rkt rkt-admin';

/**
 * Reports unknown groups, which prevent a user from being created. Creating a user also creates a
 * group of the same name, which later users may join.
 */
function adviseOnGroups(users: readonly TreeNode[]): Advice[] {
  const knownGroups = new Set(standardGroups.split(' '));
  return users.flatMap((user) => {
    const list = getValue(user, 'groups');
    const groupNodes = [
      ...(list?.kind === 'list' ? list.items : []),
      getValue(user, 'primary_group'),
    ];
    const name = getText(user, 'name');
    const advice = groupNodes.flatMap((group): Advice[] => {
      if (group?.kind !== 'scalar' || group.text === '' || knownGroups.has(group.text)) return [];
      const message = `group "${group.text}" does not exist, so user ${name} is not created`;
      const hint = 'remove it, or use an existing group such as docker or sudo';
      return [{ rule: 'user-group', position: group.position, message, hint }];
    });
    knownGroups.add(name);
    return advice;
  });
}

/**
 * Checks the SSH keys in every ssh_authorized_keys list, at any depth. This includes lists in the
 * wrong section, because moving such a list would not fix an invalid key.
 */
function adviseOnNestedSshKeys(node: TreeNode): Advice[] {
  if (node.kind === 'list') return node.items.flatMap(adviseOnNestedSshKeys);
  if (node.kind !== 'map') return [];
  return node.entries.flatMap(({ key, value }) =>
    key === 'ssh_authorized_keys' ? adviseOnSshKeys(value) : adviseOnNestedSshKeys(value),
  );
}

function adviseOnSshKeys(keys: TreeNode): Advice[] {
  const items = keys.kind === 'list' ? keys.items : [];
  return items.flatMap((key): Advice[] => {
    const reason = key.kind === 'scalar' ? findSshKeyProblem(key.text) : 'it is empty';
    if (reason === undefined) return [];
    const hint = 'copy the whole line from a public key file such as ~/.ssh/id_ed25519.pub';
    return [
      { rule: 'ssh-key', position: key.position, message: `invalid SSH key: ${reason}`, hint },
    ];
  });
}
