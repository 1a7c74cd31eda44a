// The validator. It applies the rules in the same order as the original coreos-cloudinit, and sorts
// the findings by line. It does not access files or the network. (coreos-cloudinit 1.9.3,
// config/validate)
import { posix } from 'node:path';
import { nearestName } from '@corral/kit';
import { createContentDecoder } from '../../read/content.js';
import { compareByPosition } from '../findings/findings.js';
import type { Finding } from '../findings/findings.js';
import { misplacedKeyHint, typeHint, valueHint } from './key-hints.js';
import { LegacyLineFinder } from './legacy-line-finder.js';
import type { Path, PathSegment } from './legacy-line-finder.js';
import { isRequestUri } from './request-uri.js';
import { describeLookalike } from '../advice/value-advice.js';
import { rules } from '../findings/rules.js';
import type { RuleId } from '../findings/rules.js';
import { schemas, goTypeName } from '../../config/schema.js';
import type { Release, Schema } from '../../config/schema.js';
import { getEntry } from '../../read/tree.js';
import { splitLinesCached } from '../../read/text-lines.js';
import type { MapNode, Position, TreeNode } from '../../read/tree-node.js';

/**
 * At most this many distinct unknown keys per section get a "did you mean" suggestion, because
 * searching for a similar key is slow.
 */
const suggestionsMax = 100;
const suggestedKeyLengthMax = 64;

type FindingText = { readonly message: string; readonly hint: string | undefined };

type NodeLocation = Path & { readonly position: Position };

type ValidateOptions = {
  readonly release: Release;
  /**
   * Set to false to omit the hints for unknown keys and wrong types. Computing them takes longer
   * than the rest of the validation.
   */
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
  return validator.findings.sort(compareByPosition);
}

class Validator {
  readonly findings: Finding[] = [];
  readonly #text: string;
  readonly #withHints: boolean;
  /** Created on the first finding, because most files have none. */
  #legacyLineFinder: LegacyLineFinder | undefined;
  readonly #decode = createContentDecoder();
  /**
   * Caches the message and hint of each unknown key, per section schema. A file with many unknown
   * keys usually repeats the same few.
   */
  readonly #unknownKeyCache = new Map<ReadonlyMap<string, Schema>, Map<string, FindingText>>();

  constructor(text: string, withHints: boolean) {
    this.#text = text;
    this.#withHints = withHints;
  }

  checkMap(node: MapNode, schema: Schema, parent?: NodeLocation): void {
    if (schema.kind !== 'map') return;
    for (const { key, rawKey, keyPosition, value } of node.entries) {
      const location = { position: keyPosition, segment: rawKey, parent, referenceLine: undefined };
      const valueSchema = schema.keys.get(key);
      if (valueSchema === undefined) {
        this.#reportUnknownKey(key, location, schema.keys);
        continue;
      }
      const deprecation = schema.deprecated.get(key);
      if (deprecation !== undefined) this.#reportDeprecatedKey(key, location, deprecation);
      this.#checkValue(key, location, value, valueSchema);
    }
  }

  #reportDeprecatedKey(key: string, location: NodeLocation, reason: string): void {
    const finding = this.#createFinding(
      'deprecated-key',
      location,
      `deprecated key "${key}" (${reason})`,
    );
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

  #reportUnknownKey(
    key: string,
    location: NodeLocation,
    knownKeys: ReadonlyMap<string, Schema>,
  ): void {
    const cache = this.#unknownKeyCache.get(knownKeys) ?? new Map<string, FindingText>();
    if (cache.size === 0) this.#unknownKeyCache.set(knownKeys, cache);
    let findingText = cache.get(key);
    if (findingText === undefined) {
      const shouldSuggest = key.length <= suggestedKeyLengthMax && cache.size < suggestionsMax;
      const hint = this.#withHints
        ? keyHint(key, location, shouldSuggest ? knownKeys : undefined)
        : undefined;
      findingText = { message: `unrecognized key "${key}"`, hint };
      cache.set(key, findingText);
    }
    this.#add('unknown-key', location, findingText.message, findingText.hint);
  }

  #checkValue(name: string, location: NodeLocation, node: TreeNode, schema: Schema): void {
    if (!matchesSchema(node, schema)) {
      const hint = this.#withHints
        ? typeHint(node, schema, this.#firstCharOfValue(node, location))
        : undefined;
      const message = `incorrect type for "${name}" (want ${goTypeName(schema)})`;
      this.#add('wrong-type', location, message, hint);
      return;
    }
    if (schema.kind === 'map' && node.kind === 'map') {
      this.checkMap(node, schema, location);
    } else if (schema.kind === 'list' && node.kind === 'list') {
      for (const [i, item] of node.items.entries()) {
        const itemLocation = {
          position: item.position,
          segment: i,
          parent: location,
          referenceLine: undefined,
        };
        this.#checkValue(`${name}[${i}]`, itemLocation, item, schema.itemSchema);
      }
    } else if (schema.kind === 'string' && node.kind === 'scalar') {
      const { pattern } = schema;
      if (pattern !== undefined && node.text !== '' && !pattern.test(node.text)) {
        const hint = valueHint(name, node.text, pattern);
        this.#add('invalid-value', location, `invalid value ${node.text}`, hint);
      }
    }
  }

  /**
   * Returns the first source character of a value. For a null value, returns the first character
   * after the key and its colon.
   */
  #firstCharOfValue(
    { kind, position: valuePosition }: TreeNode,
    { position }: NodeLocation,
  ): string | undefined {
    const lines = splitLinesCached(this.#text);
    if (kind !== 'null') return lines[valuePosition.line - 1]?.[valuePosition.column - 1];
    const line = (lines[position.line - 1] ?? '').slice(position.column - 1);
    return line.replace(/^[^\s:]+\s*:\s*/, '')[0];
  }

  /**
   * Validates the discovery URL. Like the original coreos-cloudinit, checks only the `etcd` section
   * and not `etcd2`.
   */
  checkDiscovery(root: TreeNode): void {
    const coreos = getEntry(root, 'coreos');
    const etcd = getEntry(coreos?.value, 'etcd');
    const discovery = getEntry(etcd?.value, 'discovery');
    if (discovery === undefined || discovery.value.kind === 'null') return;
    const { value } = discovery;
    if (value.kind === 'scalar' && value.type === 'string' && isRequestUri(value.text)) return;
    const path = [coreos?.rawKey, etcd?.rawKey, discovery.rawKey];
    const hint = "use the URL returned by your discovery service's /new?size=3";
    const location = createLocation(discovery.keyPosition, path);
    this.#add('discovery-url', location, 'discovery URL is not valid', hint);
  }

  checkFiles(root: TreeNode): void {
    const files = getEntry(root, 'write_files');
    const items = files?.value.kind === 'list' ? files.value.items : [];
    for (const [i, item] of items.entries()) this.#checkFile(item, [files?.rawKey, i]);
  }

  #checkFile(item: TreeNode, path: readonly PathSegment[]): void {
    const pathEntry = getEntry(item, 'path');
    const encoding = getEntry(item, 'encoding');
    const content = getEntry(item, 'content');
    if (encoding?.value.kind === 'scalar') {
      const name = encoding.value.text;
      const bytes =
        content?.value.kind === 'scalar'
          ? (content.value.bytes ?? Buffer.from(content.value.text))
          : Buffer.from('<invalid Value>');
      const decoded = this.#decode(bytes, name);
      if (!decoded.ok) {
        const location = createLocation((content ?? encoding).keyPosition, [
          ...path,
          content?.rawKey,
        ]);
        const message = `content cannot be decoded as ${JSON.stringify(name)}`;
        this.#add('undecodable-content', location, message, decoded.reason);
      }
    }
    if (pathEntry?.value.kind !== 'scalar' || !/^\/(?:.*\/)?usr/s.test(pathEntry.value.text))
      return;
    // Collapse leading slashes, as Go's path.Clean does.
    const cleanPath = posix.normalize(pathEntry.value.text).replace(/^\/+/, '/');
    if (!posix.dirname(cleanPath).startsWith('/usr')) return;
    const message = 'file cannot be written to a read-only filesystem';
    const location = createLocation(pathEntry.keyPosition, [...path, pathEntry.rawKey]);
    this.#add('read-only-path', location, message, 'write it under /etc or /opt');
  }

  checkMisplaced(root: TreeNode): void {
    const coreos = getEntry(root, 'coreos');
    const misplaced = getEntry(coreos?.value, 'write_files');
    if (misplaced === undefined) return;
    const location = createLocation(misplaced.keyPosition, [coreos?.rawKey, misplaced.rawKey]);
    this.#add('misplaced-key', location, "write_files doesn't belong under coreos");
  }

  #add(rule: RuleId, location: NodeLocation, message: string, hint?: string): void {
    this.findings.push(this.#createFinding(rule, location, message, hint));
  }

  #createFinding(rule: RuleId, location: NodeLocation, message: string, hint?: string): Finding {
    const { line, column } = location.position;
    this.#legacyLineFinder ??= new LegacyLineFinder(this.#text);
    const referenceLine = this.#legacyLineFinder.lineOf(location);
    return { rule, severity: rules[rule].severity, line, column, referenceLine, message, hint };
  }
}

/** A similar key is only suggested if `knownKeys` is passed. */
function keyHint(
  key: string,
  location: NodeLocation,
  knownKeys: ReadonlyMap<string, Schema> = new Map(),
): string | undefined {
  const lookalikeName = describeLookalike(key);
  if (lookalikeName !== undefined) return `this key contains ${lookalikeName}: retype it`;
  const names = [...knownKeys.keys()].filter((name) => name !== 'etcd');
  const suggestion = nearestName(key, names);
  if (suggestion !== undefined) return `did you mean ${suggestion.replaceAll('_', '-')}?`;
  return misplacedKeyHint(key, findParentKey(location));
}

function createLocation(position: Position, path: readonly PathSegment[]): NodeLocation {
  const parent = path.length > 1 ? createLocation(position, path.slice(0, -1)) : undefined;
  return { position, segment: path.at(-1), parent, referenceLine: undefined };
}

function matchesSchema(node: TreeNode, schema: Schema): boolean {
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

/** Returns the nearest enclosing key, with hyphens replaced by underscores. Returns undefined at the top level. */
function findParentKey({ parent }: Path): string | undefined {
  if (parent === undefined) return undefined;
  return typeof parent.segment === 'string'
    ? parent.segment.replaceAll('-', '_')
    : findParentKey(parent);
}
