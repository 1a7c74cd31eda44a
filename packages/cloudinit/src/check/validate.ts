// The validator. It applies the rules in the original's order and sorts the findings by line,
// without any file or network access. (coreos-cloudinit 1.9.3, config/validate)
import { posix } from 'node:path';
import { nearestName } from '@corral/kit';
import { contentDecoder } from '../read/content.js';
import { byPlace } from './findings.js';
import type { Finding } from './findings.js';
import { placeHint, typeHint, valueHint } from './key-hints.js';
import { ReferenceLines } from './reference-lines.js';
import type { Path, PathPart } from './reference-lines.js';
import { isRequestUri } from './request-uri.js';
import { lookalike } from './value-advice.js';
import { rules } from './rules.js';
import type { RuleId } from './rules.js';
import { schemas, typeName } from '../config/schema.js';
import type { Release, Schema } from '../config/schema.js';
import { entryOf } from '../read/tree.js';
import { textLines } from '../read/text-lines.js';
import type { MapNode, Position, TreeNode } from '../read/tree-node.js';

/** Searching for a similar key is slow, so only this many distinct unknown keys per section get a suggestion. */
const hintsMax = 100;
const keyLengthMax = 64;

type Words = { readonly message: string; readonly hint: string | undefined };

/** The path and source position of a key or list item. */
type Place = Path & { readonly at: Position };

export type ValidateOptions = {
  readonly release: Release;
  /** Set to false to omit the hints for unknown keys and wrong types, which take longer than everything else. */
  readonly withHints: boolean;
};

/** Returns all findings for a document. A root that is not a map counts as an empty config. */
export function validateTree(
  root: TreeNode,
  text: string,
  { release, withHints }: ValidateOptions,
): Finding[] {
  const validator = new Validator(text, withHints);
  if (root.kind === 'map') validator.checkMap(root, schemas[release]);
  validator.checkDiscovery(root);
  validator.checkFiles(root);
  validator.checkMisplaced(root);
  return validator.findings.sort(byPlace);
}

class Validator {
  readonly findings: Finding[] = [];
  readonly #text: string;
  readonly #withHints: boolean;
  /** Created on the first finding, because most files have none. */
  #lines: ReferenceLines | undefined;
  readonly #decode = contentDecoder();
  /**
   * Caches the message and hint of each unknown key, per section schema. A file with many unknown
   * keys usually repeats the same few.
   */
  readonly #unknown = new Map<ReadonlyMap<string, Schema>, Map<string, Words>>();

  constructor(text: string, withHints: boolean) {
    this.#text = text;
    this.#withHints = withHints;
  }

  checkMap(node: MapNode, schema: Schema, above?: Place): void {
    if (schema.kind !== 'map') return;
    for (const { key, written, keyAt, value } of node.entries) {
      const place = { at: keyAt, part: written, above, referenceLine: undefined };
      const wanted = schema.keys.get(key);
      if (wanted === undefined) {
        this.#unknownKey(key, place, schema.keys);
        continue;
      }
      const deprecation = schema.deprecated.get(key);
      if (deprecation !== undefined) this.#deprecatedKey(key, place, deprecation);
      this.#checkValue(key, place, value, wanted);
    }
  }

  #deprecatedKey(key: string, place: Place, why: string): void {
    const finding = this.#finding('deprecated-key', place, `deprecated key "${key}" (${why})`);
    if (!key.startsWith('coreos_ssh_import_')) {
      this.findings.push(finding);
      return;
    }
    this.findings.push({
      ...finding,
      rule: 'key-import',
      message: 'these SSH keys are fetched at boot, which fails without network access',
      referenceMessage: finding.message,
      hint: 'put the keys in ssh-authorized-keys',
    });
  }

  #unknownKey(key: string, place: Place, known: ReadonlyMap<string, Schema>): void {
    const told = this.#unknown.get(known) ?? new Map<string, Words>();
    if (told.size === 0) this.#unknown.set(known, told);
    let words = told.get(key);
    if (words === undefined) {
      const isSlip = key.length <= keyLengthMax && told.size < hintsMax;
      const hint = this.#withHints ? keyHint(key, place, isSlip ? known : undefined) : undefined;
      words = { message: `unrecognized key "${key}"`, hint };
      told.set(key, words);
    }
    this.#add('unknown-key', place, words.message, words.hint);
  }

  #checkValue(name: string, place: Place, node: TreeNode, schema: Schema): void {
    if (!fits(node, schema)) {
      const hint = this.#withHints ? typeHint(node, schema, this.#beginOf(node, place)) : undefined;
      const message = `incorrect type for "${name}" (want ${typeName(schema)})`;
      this.#add('wrong-type', place, message, hint);
      return;
    }
    if (schema.kind === 'map' && node.kind === 'map') {
      this.checkMap(node, schema, place);
    } else if (schema.kind === 'list' && node.kind === 'list') {
      for (const [i, item] of node.items.entries()) {
        const at = { at: item.at, part: i, above: place, referenceLine: undefined };
        this.#checkValue(`${name}[${i}]`, at, item, schema.of);
      }
    } else if (schema.kind === 'string' && node.kind === 'scalar') {
      const { pattern } = schema;
      if (pattern !== undefined && node.text !== '' && !pattern.test(node.text)) {
        const hint = valueHint(name, node.text, pattern);
        this.#add('invalid-value', place, `invalid value ${node.text}`, hint);
      }
    }
  }

  /**
   * Returns the first source character of a value. For a null value, returns the first character
   * after the key and its colon.
   */
  #beginOf({ kind, at: own }: TreeNode, { at }: Place): string | undefined {
    const lines = textLines(this.#text);
    if (kind !== 'null') return lines[own.line - 1]?.[own.column - 1];
    const line = (lines[at.line - 1] ?? '').slice(at.column - 1);
    return line.replace(/^[^\s:]+\s*:\s*/, '')[0];
  }

  /** Like the original, checks only the `etcd` section. */
  checkDiscovery(root: TreeNode): void {
    const coreos = entryOf(root, 'coreos');
    const etcd = entryOf(coreos?.value, 'etcd');
    const discovery = entryOf(etcd?.value, 'discovery');
    if (discovery === undefined || discovery.value.kind === 'null') return;
    const { value } = discovery;
    if (value.kind === 'scalar' && value.type === 'string' && isRequestUri(value.text)) return;
    const path = [coreos?.written, etcd?.written, discovery.written];
    const hint = "use the URL returned by your discovery service's /new?size=3";
    const place = placeOf(discovery.keyAt, path);
    this.#add('discovery-url', place, 'discovery URL is not valid', hint);
  }

  checkFiles(root: TreeNode): void {
    const files = entryOf(root, 'write_files');
    const items = files?.value.kind === 'list' ? files.value.items : [];
    for (const [i, item] of items.entries()) this.#checkFile(item, [files?.written, i]);
  }

  #checkFile(item: TreeNode, path: readonly PathPart[]): void {
    const target = entryOf(item, 'path');
    const encoding = entryOf(item, 'encoding');
    const content = entryOf(item, 'content');
    if (encoding?.value.kind === 'scalar') {
      const name = encoding.value.text;
      const bytes =
        content?.value.kind === 'scalar'
          ? (content.value.bytes ?? Buffer.from(content.value.text))
          : Buffer.from('<invalid Value>');
      const decoded = this.#decode(bytes, name);
      if (!decoded.ok) {
        const place = placeOf((content ?? encoding).keyAt, [...path, content?.written]);
        const message = `content cannot be decoded as ${JSON.stringify(name)}`;
        this.#add('undecodable-content', place, message, decoded.reason);
      }
    }
    if (target?.value.kind !== 'scalar' || !/^\/(?:.*\/)?usr/s.test(target.value.text)) return;
    // Collapse leading slashes, as Go's path.Clean does.
    const clean = posix.normalize(target.value.text).replace(/^\/+/, '/');
    if (!posix.dirname(clean).startsWith('/usr')) return;
    const message = 'file cannot be written to a read-only filesystem';
    const place = placeOf(target.keyAt, [...path, target.written]);
    this.#add('read-only-path', place, message, 'write it under /etc or /opt');
  }

  checkMisplaced(root: TreeNode): void {
    const coreos = entryOf(root, 'coreos');
    const misplaced = entryOf(coreos?.value, 'write_files');
    if (misplaced === undefined) return;
    const place = placeOf(misplaced.keyAt, [coreos?.written, misplaced.written]);
    this.#add('misplaced-key', place, "write_files doesn't belong under coreos");
  }

  #add(rule: RuleId, place: Place, message: string, hint?: string): void {
    this.findings.push(this.#finding(rule, place, message, hint));
  }

  #finding(rule: RuleId, place: Place, message: string, hint?: string): Finding {
    const { line, column } = place.at;
    this.#lines ??= new ReferenceLines(this.#text);
    const referenceLine = this.#lines.lineOf(place);
    return { rule, severity: rules[rule].severity, line, column, referenceLine, message, hint };
  }
}

/** If `knownKeys` is omitted, no similar key is suggested. */
function keyHint(
  key: string,
  place: Place,
  known: ReadonlyMap<string, Schema> = new Map(),
): string | undefined {
  const strange = lookalike(key);
  if (strange !== undefined) return `this key contains ${strange}: retype it`;
  const names = [...known.keys()].filter((one) => one !== 'etcd');
  const near = nearestName(key, names);
  if (near !== undefined) return `did you mean ${near.replaceAll('_', '-')}?`;
  return placeHint(key, keyAbove(place));
}

function placeOf(at: Position, path: readonly PathPart[]): Place {
  const above = path.length > 1 ? placeOf(at, path.slice(0, -1)) : undefined;
  return { at, part: path.at(-1), above, referenceLine: undefined };
}

function fits(node: TreeNode, schema: Schema): boolean {
  switch (schema.kind) {
    case 'map':
      return node.kind === 'map';
    case 'list':
      return node.kind === 'list';
    case 'string':
      return node.kind === 'scalar';
    case 'bool':
      return node.kind === 'scalar' && node.type === 'bool';
    case 'int':
      return node.kind === 'scalar' && node.type === 'int';
    case 'float':
      return node.kind === 'scalar' && (node.type === 'int' || node.type === 'float');
    default:
      return schema satisfies never;
  }
}

/** Returns the nearest enclosing key, with underscores for hyphens, or undefined at the top level. */
function keyAbove({ above }: Path): string | undefined {
  if (above === undefined) return undefined;
  return typeof above.part === 'string' ? above.part.replaceAll('-', '_') : keyAbove(above);
}
