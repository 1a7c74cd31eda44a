// Advice about the document as a whole: content that does not match its header, and parts that are
// ignored.
import { getValue } from '../../read/tree.js';
import type { MapEntry, MapNode, Position, TreeNode } from '../../read/tree-node.js';
import type { Advice } from '../findings/findings.js';
import type { SourceText } from '../findings/source.js';
import { identifyOtherFormat, otherFormatHint } from '../../read/other-formats.js';

export function adviseOnDocument(root: TreeNode, source: SourceText): Advice[] {
  return [
    ...adviseOnSecondDocument(source),
    ...adviseOnDocumentKind(root, source),
    ...adviseOnDuplicateKeys(root),
  ];
}

/** Reports a second YAML document, because only the first one is read. */
function adviseOnSecondDocument({ lines }: SourceText): Advice[] {
  const hasContent = (line: string): boolean => !/^\s*(#|$)/.test(line);
  const start = lines.findIndex((line) => hasContent(line) && !/^---/.test(line));
  if (start < 0) return [];
  const end = lines.findIndex((line, i) => i > start && /^(---|\.\.\.)(\s|$)/.test(line));
  if (end < 0 || !lines.some((line, i) => i > end && hasContent(line))) return [];
  const message = 'this line starts a second YAML document: everything after it is ignored';
  return [
    { rule: 'second-document', position: { line: end + 1, column: 1 }, message, hint: 'remove it' },
  ];
}

function adviseOnDocumentKind(root: TreeNode, source: SourceText): Advice[] {
  const { kind, position } = root;
  if (kind === 'null') return [];
  if (kind !== 'map') {
    // A body without any colon is valid YAML, but contains no settings.
    const hint = 'write each setting as a key, a colon, a space and a value';
    const message = `this is a ${kind === 'list' ? 'list' : 'string'}, so the file has no settings`;
    return [{ rule: 'no-settings', position, message, hint }];
  }
  const format = identifyOtherFormat(
    root.entries.map(({ key }) => key),
    { hasHeader: true },
  );
  if (format === undefined) return [];
  const isIgnition = getValue(getValue(root, 'ignition'), 'version') !== undefined;
  const message = `this line declares a cloud-config, but the content is ${isIgnition ? 'an Ignition config' : format}`;
  const hint = otherFormatHint;
  const line = source.lines.findIndex((sourceLine) => sourceLine.startsWith('#cloud-config')) + 1;
  return [
    { rule: 'other-config', position: { line: Math.max(1, line), column: 1 }, message, hint },
  ];
}

function adviseOnDuplicateKeys(root: TreeNode): Advice[] {
  const advice: Advice[] = [];
  // The last occurrence of each key. One table is reused for all YAML maps, because a file may
  // contain thousands of them.
  const lastOccurrences = new Map<string, { map: MapNode; position: Position }>();
  const visit = (node: TreeNode): void => {
    if (node.kind === 'list') for (const item of node.items) visit(item);
    if (node.kind !== 'map') return;
    for (const entry of node.entries) {
      const previous = lastOccurrences.get(entry.key);
      if (previous === undefined) {
        lastOccurrences.set(entry.key, { map: node, position: entry.keyPosition });
        continue;
      }
      if (previous.map === node) advice.push(describeDuplicateKey(entry, previous.position));
      previous.map = node;
      previous.position = entry.keyPosition;
    }
    for (const { value } of node.entries) visit(value);
  };
  visit(root);
  return advice;
}

function describeDuplicateKey(
  { key, rawKey, keyPosition, value }: MapEntry,
  previousPosition: Position,
): Advice {
  const prefix = `"${rawKey ?? key}" also appears on line ${previousPosition.line}`;
  if (value.kind === 'scalar' || value.kind === 'null') {
    const message = `${prefix}: only this value is used`;
    return { rule: 'key-given-twice', position: keyPosition, message, hint: 'remove one of them' };
  }
  const message = `${prefix}: CoreOS merges the two, but other programs read only one`;
  return { rule: 'key-repeated', position: keyPosition, message, hint: 'merge them' };
}
