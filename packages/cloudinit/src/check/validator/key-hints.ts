// Hints for the validator's findings: where a key belongs, and what a value should look like.
import { decimalToOctalMode, describeLookalike } from '../advice/value-advice.js';
import { cloudConfigSchema } from '../../config/schema.js';
import type { Schema } from '../../config/schema.js';
import type { TreeNode } from '../../read/tree-node.js';

/** Container Linux Config keys, with hints that name their cloud-config equivalents. */
const containerLinuxHints: ReadonlyMap<string, string> = new Map([
  ['passwd', 'a cloud-config uses "users:" at the top level'],
  ['systemd', 'a cloud-config uses "units:" under "coreos:"'],
  ['storage', 'a cloud-config uses "write_files:" at the top level'],
  ['networkd', 'a cloud-config uses "units:" under "coreos:", also for NAME.network'],
]);
/** Keys of etcd 0.4, and their names in etcd2. */
const etcd2KeyByOldKey: ReadonlyMap<string, string> = new Map([
  ['addr', 'advertise-client-urls'],
  ['bind_addr', 'listen-client-urls'],
  ['peer_addr', 'initial-advertise-peer-urls'],
  ['peer_bind_addr', 'listen-peer-urls'],
]);
/**
 * Keys that cloud-init supports on other Linux distributions, but CoreOS does not. The keys from
 * `expiredate` onward belong in `users` entries.
 */
const cloudInitKeys = new Set(
  (
    'apt bootcmd chpasswd disk_setup fs_setup groups locale mounts ntp package_update ' +
    'package_upgrade packages power_state runcmd ssh_pwauth swap timezone ' +
    'expiredate inactive lock_passwd plain_text_passwd selinux_user ssh_import_id sudo uid'
  ).split(' '),
);

/**
 * The paths of the sections in which each key is valid. A key that is valid in more than two
 * sections gets no hint.
 */
const parentPathsByKey = collectParentPaths(cloudConfigSchema, []);

function collectParentPaths(
  schema: Schema,
  path: readonly string[],
  pathsByKey = new Map<string, (readonly string[])[]>(),
): ReadonlyMap<string, readonly (readonly string[])[]> {
  if (schema.kind === 'list') return collectParentPaths(schema.itemSchema, path, pathsByKey);
  if (schema.kind !== 'map') return pathsByKey;
  for (const [key, value] of schema.keys) {
    // Never recommend the `etcd` section, because Corral does not run etcd 0.4.
    if (path[1] !== 'etcd') pathsByKey.set(key, [...(pathsByKey.get(key) ?? []), path]);
    collectParentPaths(value, [...path, key], pathsByKey);
  }
  return pathsByKey;
}

/**
 * Suggests the right section for a key that is not valid under `parent`. `parent` is undefined for
 * a top-level key.
 */
export function misplacedKeyHint(key: string, parent: string | undefined): string | undefined {
  const containerLinuxHint = parent === undefined ? containerLinuxHints.get(key) : undefined;
  if (containerLinuxHint !== undefined) return containerLinuxHint;
  const etcd2Key = parent === 'etcd2' ? etcd2KeyByOldKey.get(key) : undefined;
  if (etcd2Key !== undefined) return `this key is for etcd 0.4: etcd2 uses ${etcd2Key}`;
  const parentPaths = parentPathsByKey.get(key) ?? [];
  const [first, second, third] = parentPaths;
  if (first !== undefined && third === undefined) {
    if (parentPaths.some((path) => path.length === 0)) return 'it belongs at the top level';
    const names = [first, second].flatMap((path) =>
      path === undefined ? [] : formatKeyPath(path),
    );
    return `it belongs under ${names.join(' or ')}`;
  }
  if (!cloudInitKeys.has(key)) return undefined;
  return "this cloud-init key is for other systems; CoreOS doesn't support it";
}

function formatKeyPath(path: readonly string[]): string {
  return `"${path.map((key) => `${key.replaceAll('_', '-')}:`).join(' ')}"`;
}

/**
 * Returns a hint for a value of the wrong type. `firstChar` is the first source character after the
 * key and its colon.
 */
export function typeHint(node: TreeNode, schema: Schema, firstChar: string | undefined): string {
  if (node.kind === 'null') {
    return firstChar === '#' ? 'it is empty: "#" starts a comment' : 'it is empty';
  }
  const lookalikeName =
    node.kind === 'map' ? describeLookalike(node.entries[0]?.key ?? '') : undefined;
  if (lookalikeName !== undefined) return `its first line contains ${lookalikeName}: retype it`;
  if (schema.kind === 'int' && node.kind === 'scalar' && node.type === 'float') {
    return `${hintByKind.int}: this value is read as ${Math.trunc(Number(node.value))}`;
  }
  const isQuoted =
    node.kind === 'scalar' && node.type === 'string' && (firstChar === '"' || firstChar === "'");
  const isScalar = schema.kind !== 'list' && schema.kind !== 'map';
  const fix = isQuoted && isScalar ? 'write it without quotes' : hintByKind[schema.kind];
  return `${fix}. The current value is ignored`;
}

const hintByKind: Readonly<Record<Schema['kind'], string>> = {
  string: 'write a single value',
  bool: 'write true or false',
  int: 'write a whole number',
  float: 'write a number',
  list: 'write a list: one item per line, each starting with "- "',
  map: 'write keys with values, such as "name: a"',
};

/** Returns a hint for a value that does not match its key's pattern. */
export function valueHint(key: string, text: string, pattern: RegExp): string | undefined {
  if (key === 'permissions') {
    const mode = decimalToOctalMode(text);
    return mode === undefined
      ? "write octal digits, such as '0644'"
      : `${text} is 0${mode} as a decimal number: write '0${mode}'`;
  }
  const values = /^\^\(([\w|\\+-]+)\)\$$/
    .exec(pattern.source)?.[1]
    ?.replaceAll('\\', '')
    .split('|');
  const normalized = text
    .normalize('NFKC')
    .toLowerCase()
    .replace(/(?<![\s.])[\s.]+$/, '');
  if (values?.includes(normalized) === true) return `did you mean ${normalized}?`;
  return values && `valid values: ${values.join(', ')}`;
}
