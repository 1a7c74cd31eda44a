// Errors of a text as YAML: the place, libyaml's words, and the line that the original
// prints, which counts from 0 for errors of the scanner and is 1 for those that come later.
import type { Document, LineCounter } from 'yaml';
import { nameCharacter } from './characters.js';
import { explainSyntax } from './syntax-hints.js';
import type { Position, TreeNode } from './tree-node.js';
import { YamlLines } from './yaml-lines.js';

export class YamlProblem extends Error {
  readonly rule: 'syntax' | 'limit';
  readonly at: Position;
  /** The line of the original's report. */
  readonly referenceLine: number;
  /** Its words, where they would help nobody. */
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

/** libyaml's texts for the errors of the library, by code and the beginning of its message. */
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

/** The first error of a document; a directive that is not known is one, too. */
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

/** libyaml reads on where the library stops, so it notices some errors later and as others. */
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
      // The first key of a map may still be a text; a later one is a key without a colon.
      const above = lines.above(at);
      const isFirst = above === 0 || lines.columnOf(above) < at.column;
      return { message: isFirst ? values : noColon, line: lines.behindText(at) };
    }
    default:
      return { message, line };
  }
}

/** A character that YAML does not allow, or one that stands for bytes that are no UTF-8. */
export function controlCharacter(text: string): YamlProblem | undefined {
  const bad = /[\u0000-\u0008\u000b\u000c\u000e-\u001f\u007f-\u0084\u0086-\u009f\ufffe\uffff]/;
  const at = text.search(bad);
  if (at < 0) return undefined;
  const before = text.slice(0, at).split('\n');
  const place = { line: before.length, column: (before.at(-1) ?? '').length + 1 };
  const hint = `found ${nameCharacter(text[at] ?? '')}: delete it`;
  return new YamlProblem('control characters are not allowed', place, { hint });
}

/** A value as Go's %#v prints it; for keys that are no text, such as an unrendered `{{ x }}`. */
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
