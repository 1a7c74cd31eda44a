// Decodes a YAML tree into a typed config. As in the original, a value of the wrong type is
// dropped. The validator reports it.
import { valueOf } from '../read/tree.js';
import type { TreeNode } from '../read/tree-node.js';
import type { Assignment, CloudConfig, UserConfig } from './cloud-config.js';
import { readDiscovery } from './discovery.js';
import { etcd2FromEtcd } from './etcd-settings.js';
import type { Option } from './options.js';
import {
  etcd2Options,
  etcdOptions,
  flannelOptions,
  fleetOptions,
  locksmithOptions,
} from './options.js';

/** Returns a config with no settings. */
export function emptyConfig(): CloudConfig {
  return decode({ kind: 'null', at: { line: 1, column: 1 } });
}

export function decode(root: TreeNode): CloudConfig {
  const coreos = valueOf(root, 'coreos');
  const section = (name: string): TreeNode | undefined => valueOf(coreos, name);
  const etcd = assignments(section('etcd'), etcdOptions);
  const etcd2 = assignments(section('etcd2'), etcd2Options);
  const isForOldEtcd = etcd2.length === 0 && etcd.length > 0;
  return {
    hostname: text(root, 'hostname'),
    sshAuthorizedKeys: texts(root, 'ssh_authorized_keys'),
    users: items(root, 'users').map(decodeUser),
    writeFiles: items(root, 'write_files').map((item) => ({
      path: text(item, 'path'),
      content: bytes(item, 'content'),
      owner: text(item, 'owner'),
      permissions: text(item, 'permissions'),
      encoding: text(item, 'encoding'),
      line: item.at.line,
    })),
    manageEtcHosts: text(root, 'manage_etc_hosts'),
    etcd,
    etcd2: isForOldEtcd ? etcd2FromEtcd(etcd) : etcd2,
    isForOldEtcd,
    discovery: readDiscovery(coreos),
    fleet: assignments(section('fleet'), fleetOptions),
    locksmith: assignments(section('locksmith'), locksmithOptions),
    flannel: assignments(section('flannel'), flannelOptions),
    oem: named(section('oem'), ['id', 'name', 'version_id', 'home_url', 'bug_report_url']),
    update: named(section('update'), ['group', 'reboot_strategy', 'server']),
    units: items(coreos, 'units').map((item) => ({
      name: text(item, 'name'),
      runtime: flag(item, 'runtime'),
      enable: flag(item, 'enable'),
      content: text(item, 'content'),
      command: text(item, 'command'),
      mask: flag(item, 'mask'),
      dropIns: items(item, 'drop_ins').map((dropIn) => ({
        name: text(dropIn, 'name'),
        content: text(dropIn, 'content'),
        line: dropIn.at.line,
      })),
      line: item.at.line,
    })),
    lines: new Map([...linesOf(root, ''), ...linesOf(coreos, 'coreos.')]),
  };
}

function linesOf(node: TreeNode | undefined, prefix: string): (readonly [string, number])[] {
  if (node?.kind !== 'map') return [];
  return node.entries.map(({ key, keyAt }) => [`${prefix}${key}`, keyAt.line]);
}

function decodeUser(item: TreeNode): UserConfig {
  return {
    name: text(item, 'name'),
    passwd: text(item, 'passwd'),
    gecos: text(item, 'gecos'),
    homedir: text(item, 'homedir'),
    noCreateHome: flag(item, 'no_create_home'),
    primaryGroup: text(item, 'primary_group'),
    groups: texts(item, 'groups'),
    noUserGroup: flag(item, 'no_user_group'),
    system: flag(item, 'system'),
    noLogInit: flag(item, 'no_log_init'),
    shell: text(item, 'shell'),
    sshAuthorizedKeys: texts(item, 'ssh_authorized_keys'),
    keySources: [
      ...[text(item, 'coreos_ssh_import_github'), ...texts(item, 'coreos_ssh_import_github_users')]
        .filter((user) => user !== '')
        .map((user) => ({ kind: 'github', user }) as const),
      ...[text(item, 'coreos_ssh_import_url')]
        .filter((url) => url !== '')
        .map((url) => ({ kind: 'url', url }) as const),
    ],
    line: item.at.line,
  };
}

/** Returns the options that are set, in table order. Go zero values (0, false, "") count as unset. */
function assignments(node: TreeNode | undefined, options: readonly Option[]): Assignment[] {
  const found: Assignment[] = [];
  for (const { key, type, variable } of options) {
    const value = valueOf(node, key);
    if (value?.kind !== 'scalar') continue;
    const rendered = renderOption(value, type);
    if (rendered !== undefined) found.push({ variable, value: rendered });
  }
  return found;
}

function renderOption(
  node: TreeNode & { readonly kind: 'scalar' },
  type: Option['type'],
): string | undefined {
  switch (type) {
    case 'string':
      return node.text === '' ? undefined : node.text;
    case 'bool':
      return node.type === 'bool' && node.value === true ? 'true' : undefined;
    case 'int': {
      if (node.type === 'int') return Number(node.value) === 0 ? undefined : String(node.value);
      const value = node.type === 'float' ? Math.trunc(Number(node.value)) : 0;
      return value === 0 || !Number.isFinite(value) ? undefined : String(value);
    }
    case 'float': {
      if (node.type !== 'int' && node.type !== 'float') return undefined;
      const value = Number(node.value);
      return value === 0 ? undefined : goFloat(value);
    }
    default:
      return type satisfies never;
  }
}

/**
 * Formats a number as Go does: with the fewest digits that identify it, and in exponent form below
 * 1e-4 and from 1e6 up.
 */
export function goFloat(value: number): string {
  if (Number.isNaN(value)) return 'NaN';
  if (!Number.isFinite(value)) return value < 0 ? '-Inf' : '+Inf';
  const [digits = '', power = '0'] = value.toExponential().split('e');
  if (Number(power) >= -4 && Number(power) < 6) return String(value);
  const sign = power.startsWith('-') ? '-' : '+';
  return `${digits}e${sign}${power.replace(/^[+-]/, '').padStart(2, '0')}`;
}

function named(node: TreeNode | undefined, keys: readonly string[]): Map<string, string> {
  const found = new Map<string, string>();
  for (const key of keys) {
    const value = text(node, key);
    if (value !== '') found.set(key, value);
  }
  return found;
}

function text(node: TreeNode | undefined, key: string): string {
  const value = valueOf(node, key);
  return value?.kind === 'scalar' ? value.text : '';
}

function bytes(node: TreeNode | undefined, key: string): Buffer {
  const value = valueOf(node, key);
  if (value?.kind !== 'scalar') return Buffer.alloc(0);
  return value.bytes ?? Buffer.from(value.text);
}

function flag(node: TreeNode | undefined, key: string): boolean {
  const value = valueOf(node, key);
  return value?.kind === 'scalar' && value.type === 'bool' && value.value === true;
}

function items(node: TreeNode | undefined, key: string): readonly TreeNode[] {
  const value = valueOf(node, key);
  return value?.kind === 'list' ? value.items.filter((item) => item.kind === 'map') : [];
}

function texts(node: TreeNode | undefined, key: string): readonly string[] {
  const value = valueOf(node, key);
  if (value?.kind !== 'list') return [];
  return value.items.flatMap((item) =>
    item.kind === 'scalar' ? [item.text] : item.kind === 'null' ? [''] : [],
  );
}
