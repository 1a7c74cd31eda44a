// Decodes a YAML tree into a typed config. As in the original coreos-cloudinit, a value of the
// wrong type is dropped here, and the validator reports it.
import { getValue } from '../read/tree.js';
import type { TreeNode } from '../read/tree-node.js';
import type {
  EnvAssignment,
  CloudConfig,
  DropInConfig,
  FileConfig,
  UnitConfig,
  UserConfig,
} from './cloud-config.js';
import { readDiscovery } from './discovery.js';
import { convertToEtcd2Settings } from './etcd-settings.js';
import type { Option } from './options.js';
import {
  etcd2Options,
  etcdOptions,
  flannelOptions,
  fleetOptions,
  locksmithOptions,
} from './options.js';
import { oemKeys, updateKeys } from './schema.js';
import type { SchemaKeys } from './schema.js';

type CamelCase<Key extends string> = Key extends `${infer Head}_${infer Tail}`
  ? `${Head}${Capitalize<CamelCase<Tail>>}`
  : Key;

/** Requires a field for each key of a section, so that a key that is not decoded is a type error. */
type Decoded<Section extends keyof SchemaKeys> = Record<CamelCase<SchemaKeys[Section]>, unknown> &
  Record<string, unknown>;

export function emptyConfig(): CloudConfig {
  return decodeConfig({ kind: 'null', position: { line: 1, column: 1 } });
}

export function decodeConfig(root: TreeNode): CloudConfig {
  const coreos = getValue(root, 'coreos');
  const section = (name: string): TreeNode | undefined => getValue(coreos, name);
  const etcd = decodeAssignments(section('etcd'), etcdOptions);
  const etcd2 = decodeAssignments(section('etcd2'), etcd2Options);
  const isForOldEtcd = etcd2.length === 0 && etcd.length > 0;
  return {
    hostname: getString(root, 'hostname'),
    sshAuthorizedKeys: getStrings(root, 'ssh_authorized_keys'),
    users: getMapItems(root, 'users').map(decodeUser),
    writeFiles: getMapItems(root, 'write_files').map(decodeFile),
    manageEtcHosts: getString(root, 'manage_etc_hosts'),
    etcd,
    etcd2: isForOldEtcd ? convertToEtcd2Settings(etcd) : etcd2,
    ...(isFalse(getValue(section('etcd2'), 'strict_reconfig_check')) && {
      disablesStrictReconfigCheck: true,
    }),
    isForOldEtcd,
    discovery: readDiscovery(coreos),
    fleet: decodeAssignments(section('fleet'), fleetOptions),
    locksmith: decodeAssignments(section('locksmith'), locksmithOptions),
    flannel: decodeAssignments(section('flannel'), flannelOptions),
    oem: getStringMap(section('oem'), Object.keys(oemKeys)),
    update: getStringMap(section('update'), Object.keys(updateKeys).sort()),
    units: getMapItems(coreos, 'units').map(decodeUnit),
    lines: new Map([...collectKeyLines(root, ''), ...collectKeyLines(coreos, 'coreos.')]),
  } satisfies Decoded<'config'>;
}

function collectKeyLines(
  node: TreeNode | undefined,
  prefix: string,
): (readonly [string, number])[] {
  if (node?.kind !== 'map') return [];
  return node.entries.map(({ key, keyPosition }) => [`${prefix}${key}`, keyPosition.line]);
}

function decodeUser(item: TreeNode): UserConfig {
  return {
    name: getString(item, 'name'),
    passwd: getString(item, 'passwd'),
    gecos: getString(item, 'gecos'),
    homedir: getString(item, 'homedir'),
    noCreateHome: getBool(item, 'no_create_home'),
    primaryGroup: getString(item, 'primary_group'),
    groups: getStrings(item, 'groups').filter((group) => group !== ''),
    noUserGroup: getBool(item, 'no_user_group'),
    system: getBool(item, 'system'),
    noLogInit: getBool(item, 'no_log_init'),
    shell: getString(item, 'shell'),
    sshAuthorizedKeys: getStrings(item, 'ssh_authorized_keys'),
    keySources: [
      ...[
        getString(item, 'coreos_ssh_import_github'),
        ...getStrings(item, 'coreos_ssh_import_github_users'),
      ]
        .filter((user) => user !== '')
        .map((user) => ({ kind: 'github', user }) as const),
      ...[getString(item, 'coreos_ssh_import_url')]
        .filter((url) => url !== '')
        .map((url) => ({ kind: 'url', url }) as const),
    ],
    line: item.position.line,
  } satisfies Decoded<'user'>;
}

function decodeFile(item: TreeNode): FileConfig {
  return {
    path: getString(item, 'path'),
    content: getBytes(item, 'content'),
    owner: getString(item, 'owner'),
    permissions: getString(item, 'permissions'),
    encoding: getString(item, 'encoding'),
    line: item.position.line,
  } satisfies Decoded<'file'>;
}

function decodeUnit(item: TreeNode): UnitConfig {
  return {
    name: getString(item, 'name'),
    runtime: getBool(item, 'runtime'),
    enable: getBool(item, 'enable'),
    content: getString(item, 'content'),
    command: getString(item, 'command'),
    mask: getBool(item, 'mask'),
    dropIns: getMapItems(item, 'drop_ins').map(decodeDropIn),
    line: item.position.line,
  } satisfies Decoded<'unit'>;
}

function decodeDropIn(dropIn: TreeNode): DropInConfig {
  return {
    name: getString(dropIn, 'name'),
    content: getString(dropIn, 'content'),
    line: dropIn.position.line,
  } satisfies Decoded<'dropIn'>;
}

/**
 * Converts a section's options to environment variable assignments, in the order of `options`. An
 * option set to 0, false or "" counts as unset, as in Go.
 */
function decodeAssignments(
  node: TreeNode | undefined,
  options: readonly Option[],
): EnvAssignment[] {
  const assignments: EnvAssignment[] = [];
  for (const { key, type, variable } of options) {
    const value = getValue(node, key);
    if (value?.kind !== 'scalar') continue;
    const rendered = renderOption(value, type);
    if (rendered !== undefined) assignments.push({ variable, value: rendered });
  }
  return assignments;
}

function isFalse(node: TreeNode | undefined): boolean {
  return node?.kind === 'scalar' && node.type === 'bool' && node.value === false;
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
      return value === 0 ? undefined : formatGoFloat(value);
    }
    default:
      return type satisfies never;
  }
}

/**
 * Formats a number as Go does: with the fewest digits that identify it, and in exponent form below
 * 1e-4 and from 1e6 up.
 */
export function formatGoFloat(value: number): string {
  if (Number.isNaN(value)) return 'NaN';
  if (!Number.isFinite(value)) return value < 0 ? '-Inf' : '+Inf';
  const [digits = '', exponent = '0'] = value.toExponential().split('e');
  if (Number(exponent) >= -4 && Number(exponent) < 6) return String(value);
  const sign = exponent.startsWith('-') ? '-' : '+';
  return `${digits}e${sign}${exponent.replace(/^[+-]/, '').padStart(2, '0')}`;
}

function getStringMap(node: TreeNode | undefined, keys: readonly string[]): Map<string, string> {
  const values = new Map<string, string>();
  for (const key of keys) {
    const value = getString(node, key);
    if (value !== '') values.set(key, value);
  }
  return values;
}

function getString(node: TreeNode | undefined, key: string): string {
  const value = getValue(node, key);
  return value?.kind === 'scalar' ? value.text : '';
}

function getBytes(node: TreeNode | undefined, key: string): Buffer {
  const value = getValue(node, key);
  if (value?.kind !== 'scalar') return Buffer.alloc(0);
  return value.bytes ?? Buffer.from(value.text);
}

function getBool(node: TreeNode | undefined, key: string): boolean {
  const value = getValue(node, key);
  return value?.kind === 'scalar' && value.type === 'bool' && value.value === true;
}

function getMapItems(node: TreeNode | undefined, key: string): readonly TreeNode[] {
  const value = getValue(node, key);
  return value?.kind === 'list' ? value.items.filter((item) => item.kind === 'map') : [];
}

function getStrings(node: TreeNode | undefined, key: string): readonly string[] {
  const value = getValue(node, key);
  if (value?.kind !== 'list') return [];
  return value.items.flatMap((item) =>
    item.kind === 'scalar' ? [item.text] : item.kind === 'null' ? [''] : [],
  );
}
