// Builds the YAML tree with the `yaml` library, which supports the whole language and locates errors.
import {
  LineCounter,
  isAlias,
  isMap,
  isNode,
  isPair,
  isScalar,
  isSeq,
  Composer,
  Lexer,
  Parser,
} from 'yaml';
import type { Node as YamlNode, Scalar, Document } from 'yaml';
import { limits } from './limits.js';
import { YamlError, formatGoValue, findLibraryError } from './yaml-errors.js';
import { unfilledTemplateHint } from './syntax-hints.js';
import { resolvePlainScalar, createScalarNode } from './scalars.js';
import { toKeyName } from './tree-node.js';
import type { Position, MapEntry, ScalarNode, NullNode, TreeNode } from './tree-node.js';

/** Parses the text into a tree. Throws a `YamlError` if it is not valid YAML or exceeds a limit. */
export function parseWithYamlLibrary(text: string): TreeNode {
  const lines = new LineCounter();
  const document = parseDocument(text, lines);
  if (document === undefined) return { kind: 'null', position: { line: 1, column: 1 } };
  const problem = findLibraryError(document, text, lines);
  if (problem !== undefined) throw problem;
  return new TreeReader(text, lines).read(document.contents, 0);
}

class TreeReader {
  readonly #text: string;
  readonly #lines: LineCounter;
  /** Maps each anchor name to the most recent node that defines it. */
  readonly #anchors = new Map<string, YamlNode>();
  readonly #ancestors = new Set<unknown>();
  #aliasCount = 0;
  #aliasDepth = 0;
  #nodeCount = 0;

  constructor(text: string, lines: LineCounter) {
    this.#text = text;
    this.#lines = lines;
  }

  read(node: unknown, depth: number): TreeNode {
    this.#nodeCount += 1;
    const position = this.#positionOf(node);
    if (this.#nodeCount > limits.nodes) {
      throw new YamlError(`more than ${limits.nodes} keys and values`, position, {
        rule: 'limit',
      });
    }
    if (depth > limits.depth) {
      throw new YamlError(`nested deeper than ${limits.depth} levels`, position, {
        rule: 'limit',
      });
    }
    if (isAlias(node)) return this.#readAlias(node.source, position, depth);
    // Register the node's anchor, unless the node is only being read again to expand an alias.
    if (isNode(node) && node.anchor !== undefined && this.#aliasDepth === 0) {
      this.#anchors.set(node.anchor, node);
    }
    if (isMap(node) || isSeq(node)) {
      this.#ancestors.add(node);
      const tree: TreeNode = isMap(node)
        ? { kind: 'map', entries: this.#readEntries(node.items, depth), position }
        : { kind: 'list', items: node.items.map((item) => this.read(item, depth + 1)), position };
      this.#ancestors.delete(node);
      return tree;
    }
    return isScalar(node)
      ? readScalar(node, this.#scalarText(node), position)
      : { kind: 'null', position };
  }

  /**
   * Returns the scalar's source text without quotes. If the file ends in a block scalar with no
   * final newline, the library appends one. That newline is removed here to match libyaml.
   */
  #scalarText(node: Scalar): string {
    const text = node.source ?? (typeof node.value === 'string' ? node.value : '');
    const endsFile = node.range?.[1] === this.#text.length && /\S[ \t]*$/.test(this.#text);
    return endsFile && node.type?.startsWith('BLOCK') === true ? text.replace(/\n$/, '') : text;
  }

  #readAlias(name: string, position: Position, depth: number): TreeNode {
    const target = this.#anchors.get(name);
    if (target === undefined) throw new YamlError(`Unknown anchor '${name}' referenced`, position);
    if (this.#ancestors.has(target)) {
      throw new YamlError(`Anchor '${name}' value contains itself`, position);
    }
    this.#aliasCount += 1;
    if (this.#aliasCount > limits.aliases) {
      throw new YamlError(`more than ${limits.aliases} aliases`, position, { rule: 'limit' });
    }
    this.#aliasDepth += 1;
    const tree = this.read(target, depth);
    this.#aliasDepth -= 1;
    return tree;
  }

  #readEntries(items: readonly unknown[], depth: number): MapEntry[] {
    const explicitEntries: MapEntry[] = [];
    const merged: MapEntry[] = [];
    for (const item of items) {
      if (!isPair(item)) continue;
      const keyPosition = this.#positionOf(item.key);
      if (isScalar(item.key) && item.key.type === 'PLAIN' && item.key.source === '<<') {
        merged.push(...mergedEntries(this.read(item.value, depth + 1), keyPosition));
        continue;
      }
      const key = this.read(item.key, depth + 1);
      const value = this.read(item.value, depth + 1);
      if (key.kind === 'map' || key.kind === 'list') {
        throw this.#invalidKeyError(key, keyPosition);
      }
      explicitEntries.push({ ...toKeyName(key), keyPosition, value });
    }
    const seenKeys = new Set(explicitEntries.map(({ key }) => key));
    const inheritedEntries = merged.filter(({ key }) => !seenKeys.has(key) && seenKeys.add(key));
    return [...inheritedEntries, ...explicitEntries];
  }

  /**
   * Builds the error for a key that is a map or list. The usual cause is an unfilled template
   * placeholder such as `{{ token }}`, which YAML parses as a map whose key is a map.
   */
  #invalidKeyError(key: TreeNode, position: Position): YamlError {
    const message = `invalid map key: ${formatGoValue(key)}`;
    const line = this.#text.split('\n')[position.line - 1] ?? '';
    const template = /^\{\{.*?\}\}/.exec(line.slice(Math.max(0, position.column - 2)))?.[0];
    if (template === undefined) return new YamlError(message, position);
    return new YamlError(`${template} ${unfilledTemplateHint}`, position, {
      referenceMessage: message,
    });
  }

  #positionOf(node: unknown): Position {
    const range = (node as YamlNode | null | undefined)?.range;
    if (range === undefined || range === null) return { line: 1, column: 1 };
    const { line, col } = this.#lines.linePos(range[0]);
    return { line, column: col };
  }
}

function mergedEntries(value: TreeNode, position: Position): readonly MapEntry[] {
  const maps = value.kind === 'list' ? value.items : [value];
  return maps.flatMap((map) => {
    if (map.kind === 'map') return map.entries;
    throw new YamlError('map merge requires map or sequence of maps as the value', position);
  });
}

function readScalar(node: Scalar, text: string, position: Position): ScalarNode | NullNode {
  const tag = /^tag:yaml\.org,2002:(.+)$/.exec(node.tag ?? '')?.[1];
  if (tag === 'binary') return readBinary(text, position);
  const isPlain = node.type === 'PLAIN' && (tag === undefined || tag !== 'str');
  const resolved =
    isPlain || (tag !== undefined && tag !== 'str') ? resolvePlainScalar(text) : undefined;
  if (tag !== undefined && tag !== 'str' && resolved !== undefined) {
    const matchesTag = resolved.type === tag || (tag === 'float' && resolved.type === 'int');
    if (!matchesTag) throw new YamlError(`cannot decode !!str \`${text}\` as a !!${tag}`, position);
  }
  return createScalarNode(resolved ?? { type: 'string', value: text }, text, position);
}

function readBinary(text: string, position: Position): ScalarNode {
  const base64 = text.replace(/\s/g, '');
  if (!/^[A-Za-z0-9+/]*={0,2}$/.test(base64) || base64.length % 4 !== 0) {
    throw new YamlError('!!binary value contains invalid base64 data', position);
  }
  const bytes = Buffer.from(base64, 'base64');
  const decoded = bytes.toString('utf8');
  return { kind: 'scalar', text: decoded, type: 'string', value: decoded, bytes, position };
}

/**
 * Parses the first YAML document, or returns undefined if there is none. Syntax errors are stored
 * in the returned document. Excessive nesting throws a `YamlError` instead, before the library's
 * recursion can overflow the stack.
 */
function parseDocument(text: string, lines: LineCounter): Document | undefined {
  const parser = new Parser(lines.addNewLine);
  // Use the failsafe schema and resolve scalars ourselves, because the library's YAML 1.1 schema
  // also parses dates and base-60 numbers.
  const composer = new Composer({ version: '1.1', schema: 'failsafe', uniqueKeys: false });
  lines.addNewLine(0);
  for (const lexeme of new Lexer().lex(text)) {
    for (const token of parser.next(lexeme)) {
      for (const document of composer.next(token)) return document;
    }
    // Enforce the nesting limit on the parser's stack. Allow two extra entries, for the document at the
    // bottom and a scalar on top.
    const deepest = parser.stack[limits.depth + 2];
    if (deepest !== undefined) throw tooDeepError(text.slice(0, deepest.offset));
  }
  for (const token of parser.end()) {
    for (const document of composer.next(token)) return document;
  }
  for (const document of composer.end()) return document;
  return undefined;
}

/**
 * Builds the error for excessive nesting at the end of `precedingText`. The position is computed
 * from the text, because the `LineCounter` has not yet seen the most recent newlines.
 */
function tooDeepError(precedingText: string): YamlError {
  const lines = precedingText.split('\n');
  const position = { line: lines.length, column: (lines.at(-1) ?? '').length + 1 };
  return new YamlError(`nested deeper than ${limits.depth} levels`, position, { rule: 'limit' });
}
