// Advice about the document as a whole: content that does not match its header, and parts that are
// ignored.
import type { MapEntry, MapNode, Position, TreeNode } from '../read/tree-node.js';
import type { Advice } from './findings.js';
import type { Source } from './source.js';

/** Keys of Container Linux Configs and Ignition configs that a cloud-config does not have. */
const otherKeys = new Set(['passwd', 'systemd', 'storage', 'networkd', 'ignition']);

export function adviseOnDocument(root: TreeNode, source: Source): Advice[] {
  return [...adviseOnSecond(source), ...adviseOnKind(root, source), ...adviseOnTwice(root)];
}

/** Only the first YAML document is read. */
function adviseOnSecond({ lines }: Source): Advice[] {
  const isText = (line: string): boolean => !/^\s*(#|$)/.test(line);
  const begin = lines.findIndex((line) => isText(line) && !/^---/.test(line));
  if (begin < 0) return [];
  const end = lines.findIndex((line, i) => i > begin && /^(---|\.\.\.)(\s|$)/.test(line));
  if (end < 0 || !lines.some((line, i) => i > end && isText(line))) return [];
  const message = 'this line starts a second YAML document: everything after it is ignored';
  return [
    { rule: 'second-document', at: { line: end + 1, column: 1 }, message, hint: 'remove it' },
  ];
}

function adviseOnKind(root: TreeNode, source: Source): Advice[] {
  const { kind, at } = root;
  if (kind === 'null') return [];
  if (kind !== 'map') {
    // A body without any colon is valid YAML, but contains no settings.
    const hint = 'write each setting as a key, a colon, a space and a value';
    const message = `this is a ${kind === 'list' ? 'list' : 'string'}, so the file has no settings`;
    return [{ rule: 'no-settings', at, message, hint }];
  }
  const other = root.entries.find(({ key }) => otherKeys.has(key));
  if (other === undefined) return [];
  const isIgnition = root.entries.some(({ key }) => key === 'ignition');
  const what = isIgnition ? 'an Ignition config' : 'a Container Linux Config';
  const message = `this line declares a cloud-config, but the content is ${what}`;
  const way = isIgnition ? 'remove this line' : 'remove this line and convert the file with ct';
  const hint = `use users, write_files and coreos instead, or ${way}`;
  const line = source.lines.findIndex((one) => one.startsWith('#cloud-config')) + 1;
  return [{ rule: 'other-config', at: { line: Math.max(1, line), column: 1 }, message, hint }];
}

/** Reports keys that appear more than once in the same map. */
function adviseOnTwice(root: TreeNode): Advice[] {
  const found: Advice[] = [];
  // The last occurrence of each key. All maps share this table, because a file may contain
  // thousands of maps.
  const last = new Map<string, { map: MapNode; at: Position }>();
  const visit = (node: TreeNode): void => {
    if (node.kind === 'list') for (const item of node.items) visit(item);
    if (node.kind !== 'map') return;
    for (const entry of node.entries) {
      const seen = last.get(entry.key);
      if (seen === undefined) {
        last.set(entry.key, { map: node, at: entry.keyAt });
        continue;
      }
      if (seen.map === node) found.push(twice(entry, seen.at));
      seen.map = node;
      seen.at = entry.keyAt;
    }
    for (const { value } of node.entries) visit(value);
  };
  visit(root);
  return found;
}

function twice({ key, written, keyAt, value }: MapEntry, before: Position): Advice {
  const where = `"${written ?? key}" also appears on line ${before.line}`;
  if (value.kind === 'scalar' || value.kind === 'null') {
    const message = `${where}: only this value is used`;
    return { rule: 'key-given-twice', at: keyAt, message, hint: 'remove one of them' };
  }
  const message = `${where}: CoreOS merges the two, but other programs read only one`;
  return { rule: 'key-repeated', at: keyAt, message, hint: 'merge them' };
}
