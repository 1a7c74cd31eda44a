// Hints for the validator's findings: where a key belongs, and what a value should look like.
import { decimalAsMode, lookalike } from './value-advice.js';
import { cloudConfigSchema } from '../config/schema.js';
import type { Schema } from '../config/schema.js';
import type { TreeNode } from '../read/tree-node.js';

/** Container Linux Config keys, with hints that name their cloud-config equivalents. */
const containerLinux: ReadonlyMap<string, string> = new Map([
  ['passwd', 'a cloud-config uses "users:" at the top level'],
  ['systemd', 'a cloud-config uses "units:" under "coreos:"'],
  ['storage', 'a cloud-config uses "write_files:" at the top level'],
  ['networkd', 'a cloud-config uses "units:" under "coreos:", also for NAME.network'],
]);
/** Keys of etcd 0.4, and their names in etcd2. */
const renamed: ReadonlyMap<string, string> = new Map([
  ['addr', 'advertise-client-urls'],
  ['bind_addr', 'listen-client-urls'],
  ['peer_addr', 'initial-advertise-peer-urls'],
  ['peer_bind_addr', 'listen-peer-urls'],
]);
/** Keys that cloud-init supports on other systems. The last line lists the keys of its `users` entries. */
const otherSystems = new Set(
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
const places = placesBelow(cloudConfigSchema, []);

function placesBelow(
  schema: Schema,
  path: readonly string[],
  found = new Map<string, (readonly string[])[]>(),
): ReadonlyMap<string, readonly (readonly string[])[]> {
  if (schema.kind === 'list') return placesBelow(schema.of, path, found);
  if (schema.kind !== 'map') return found;
  for (const [key, value] of schema.keys) {
    // Never recommend the `etcd` section, because Corral does not run etcd 0.4.
    if (path[1] !== 'etcd') found.set(key, [...(found.get(key) ?? []), path]);
    placesBelow(value, [...path, key], found);
  }
  return found;
}

/** Suggests where a key belongs that is unknown under `parent`. `parent` is undefined at the top level. */
export function placeHint(key: string, parent: string | undefined): string | undefined {
  const other = parent === undefined ? containerLinux.get(key) : undefined;
  if (other !== undefined) return other;
  const next = parent === 'etcd2' ? renamed.get(key) : undefined;
  if (next !== undefined) return `this key is for etcd 0.4: etcd2 uses ${next}`;
  const known = places.get(key) ?? [];
  const [place, second, third] = known;
  if (place !== undefined && third === undefined) {
    if (known.some((one) => one.length === 0)) return 'it belongs at the top level';
    const names = [place, second].flatMap((one) => (one === undefined ? [] : nameOf(one)));
    return `it belongs under ${names.join(' or ')}`;
  }
  if (!otherSystems.has(key)) return undefined;
  return "this cloud-init key is for other systems; CoreOS doesn't support it";
}

function nameOf(path: readonly string[]): string {
  return `"${path.map((key) => `${key.replaceAll('_', '-')}:`).join(' ')}"`;
}

/** `firstChar` is the first character of the source text after the key. */
export function typeHint(node: TreeNode, schema: Schema, begin: string | undefined): string {
  if (node.kind === 'null') {
    return begin === '#' ? 'it is empty: "#" starts a comment' : 'it is empty';
  }
  const strange = node.kind === 'map' ? lookalike(node.entries[0]?.key ?? '') : undefined;
  if (strange !== undefined) return `its first line contains ${strange}: retype it`;
  if (schema.kind === 'int' && node.kind === 'scalar' && node.type === 'float') {
    return `${wanted.int}: this value is read as ${Math.trunc(Number(node.value))}`;
  }
  const isQuoted =
    node.kind === 'scalar' && node.type === 'string' && (begin === '"' || begin === "'");
  const isPlain = schema.kind !== 'list' && schema.kind !== 'map';
  const cure = isQuoted && isPlain ? 'write it without quotes' : wanted[schema.kind];
  return `${cure}. The current value is ignored`;
}

const wanted: Readonly<Record<Schema['kind'], string>> = {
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
    const mode = decimalAsMode(text);
    return mode === undefined
      ? "write octal digits, such as '0644'"
      : `${text} is 0${mode} as a decimal number: write '0${mode}'`;
  }
  const values = /^\^\(([\w|\\+-]+)\)\$$/
    .exec(pattern.source)?.[1]
    ?.replaceAll('\\', '')
    .split('|');
  const plain = text
    .normalize('NFKC')
    .toLowerCase()
    .replace(/(?<![\s.])[\s.]+$/, '');
  if (values?.includes(plain) === true) return `did you mean ${plain}?`;
  return values && `valid values: ${values.join(', ')}`;
}
