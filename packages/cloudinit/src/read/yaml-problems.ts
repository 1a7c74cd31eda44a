// Converts YAML errors into problems with a position, libyaml's message, and the line number that
// the original prints. That number is 0-based for scanner errors, and always 1 for errors in later
// phases.
import type { Document, LineCounter } from 'yaml';
import { nameCharacter } from './characters.js';
import { explainSyntax } from './syntax-hints.js';
import type { Position, TreeNode } from './tree-node.js';
import { YamlLines } from './yaml-lines.js';

export class YamlProblem extends Error {
  readonly rule: 'syntax' | 'limit';
  readonly at: Position;
  /** The line number in the original's report. */
  readonly referenceLine: number;
  /** The original's message. It differs from `message` if the original's wording is unhelpful. */
  readonly referenceMessage: string;
  readonly hint: string | undefined;

  constructor(
    message: string,
    at: Position,
    options: {
      readonly rule?: 'limit';
      readonly referenceLine?: number;
      readonly referenceMessage?: string;
      readonly hint?: string | undefined;
    } = {},
  ) {
    super(message);
    this.rule = options.rule ?? 'syntax';
    this.at = at;
    this.referenceLine = options.referenceLine ?? 1;
    this.referenceMessage = options.referenceMessage ?? message;
    this.hint = options.hint;
  }
}

const values = 'mapping values are not allowed in this context';
const noKey = 'did not find expected key';
const noColon = "could not find expected ':'";
const endOfStream = 'found unexpected end of stream';
const noStart = 'found character that cannot start any token';
const noItem = "did not find expected '-' indicator";

/** Maps the YAML library's errors, by code and message pattern, to libyaml's messages. */
const texts: readonly (readonly [string, RegExp, string])[] = [
  ['TAB_AS_INDENT', /^/, noStart],
  ['BAD_SCALAR_START', /^/, noStart],
  ['BLOCK_AS_IMPLICIT_KEY', /^A block sequence/, noKey],
  ['BLOCK_AS_IMPLICIT_KEY', /^/, values],
  ['MULTILINE_IMPLICIT_KEY', /^/, values],
  ['BAD_INDENT', /^Flow/, "did not find expected ',' or ']'"],
  ['BAD_INDENT', /sequence items/, noItem],
  ['BAD_INDENT', /^/, noKey],
  ['MISSING_CHAR', /^Implicit map keys/, noColon],
  ['MISSING_CHAR', /^Missing closing/, endOfStream],
  ['MISSING_CHAR', /^Sequence item/, noItem],
  ['MISSING_CHAR', /^Block scalars/, noKey],
  ['MISSING_CHAR', /^Flow|Expected flow|end with/, "did not find expected ',' or ']'"],
  ['BAD_DQ_ESCAPE', /^/, 'found unknown escape character'],
  ['BAD_ALIAS', /^/, 'did not find expected alphabetic or numeric character'],
  ['BAD_DIRECTIVE', /^/, 'found uknown directive name'],
  ['UNEXPECTED_TOKEN', /block-seq-ind/, 'block sequence entries are not allowed in this context'],
  ['UNEXPECTED_TOKEN', /^/, noKey],
];

/** Returns the document's first error. An unknown directive, which the library only warns about, also counts. */
export function libraryProblem(
  document: Document,
  text: string,
  counter: LineCounter,
): YamlProblem | undefined {
  const directive = document.warnings.find(({ code }) => code === 'BAD_DIRECTIVE');
  const error = document.errors[0] ?? directive;
  if (error === undefined) return undefined;
  const own = error.message.split('\n')[0] ?? '';
  const found = texts.find(([code, start]) => code === error.code && start.test(own))?.[2];
  const { line, col } = counter.linePos(Math.min(error.pos[0], text.length));
  const lines = new YamlLines(text);
  const at = lines.textFrom({ line, column: col });
  const noticed = noticedByLibyaml(found ?? own, at, lines);
  const explained = explainSyntax(noticed.message, at, lines);
  return new YamlProblem(noticed.message, explained.at, {
    referenceLine: Math.max(1, noticed.line - 1),
    hint: explained.hint ?? (found === undefined ? undefined : own),
  });
}

/**
 * libyaml keeps reading past the point where the library stops, so it reports some errors on a
 * later line or with a different message.
 */
function noticedByLibyaml(
  message: string,
  at: Position,
  lines: YamlLines,
): { readonly message: string; readonly line: number } {
  const { line } = at;
  switch (message) {
    case endOfStream: {
      const closed = lines.quoteFrom(at);
      return closed === undefined ? { message, line: lines.end } : { message: noKey, line: closed };
    }
    case noColon:
      return { message, line: lines.behindText(at) };
    case noStart:
      if (!lines.at(line).startsWith('\t') || !lines.isPlainAbove(line)) return { message, line };
      return { message: 'found a tab character that violates indentation', line };
    case noKey:
      if (/^\s*\t/.test(lines.at(line))) {
        return { message: 'found a tab character where an indentation space is expected', line };
      }
      if (lines.isBetweenItems(line)) return { message: noItem, line };
      if (at.column > 1 || lines.columnOf(line) > 1) return { message, line };
      return { message: 'did not find expected <document start>', line };
    case values: {
      if (/^[%@`]/.test(lines.from(at))) return { message: noStart, line };
      if (at.column > lines.columnOf(line)) return { message, line: lines.colonFrom(at) };
      if (lines.from(at).startsWith('- ')) return { message: noKey, line };
      // Without a colon, the first key of a map could still be a plain scalar. A later one is a key
      // that lacks its colon.
      const above = lines.above(at);
      const isFirst = above === 0 || lines.columnOf(above) < at.column;
      return { message: isFirst ? values : noColon, line: lines.behindText(at) };
    }
    default:
      return { message, line };
  }
}

/** Reports the first character that YAML forbids, including those that stand for invalid UTF-8 bytes. */
export function controlCharacter(text: string): YamlProblem | undefined {
  const bad = /[\u0000-\u0008\u000b\u000c\u000e-\u001f\u007f-\u0084\u0086-\u009f\ufffe\uffff]/;
  const at = text.search(bad);
  if (at < 0) return undefined;
  const before = text.slice(0, at).split('\n');
  const place = { line: before.length, column: (before.at(-1) ?? '').length + 1 };
  const hint = `found ${nameCharacter(text[at] ?? '')}: delete it`;
  return new YamlProblem('control characters are not allowed', place, { hint });
}

/** Formats a value like Go's %#v. Used for keys that are not scalars, such as an unrendered `{{ x }}`. */
export function goSyntax(node: TreeNode): string {
  switch (node.kind) {
    case 'null':
      return 'interface {}(nil)';
    case 'scalar':
      return node.type === 'string' ? JSON.stringify(node.text) : String(node.value);
    case 'list':
      return `[]interface {}{${node.items.map(goSyntax).join(', ')}}`;
    case 'map': {
      const entries = node.entries.map(
        ({ key, written, value }) => `${JSON.stringify(written ?? key)}:${goSyntax(value)}`,
      );
      return `map[interface {}]interface {}{${entries.join(', ')}}`;
    }
    default:
      return node satisfies never;
  }
}
