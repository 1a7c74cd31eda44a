// Converts errors from the YAML library to the messages and line numbers of the original
// coreos-cloudinit, which uses libyaml. The original reports a 0-based line number for scanner
// errors, and line 1 for errors in later phases.
import type { Document, LineCounter } from 'yaml';
import { describeCharacter } from './lookalikes.js';
import { explainSyntax } from './syntax-hints.js';
import type { Position, TreeNode } from './tree-node.js';
import { YamlLineScanner } from './yaml-lines.js';

export class YamlError extends Error {
  readonly rule: 'syntax' | 'limit';
  readonly position: Position;
  /** The line number that the original coreos-cloudinit reports. */
  readonly referenceLine: number;
  /** The message that the original coreos-cloudinit reports. If it is unhelpful, `message` has a clearer one. */
  readonly referenceMessage: string;
  readonly hint: string | undefined;

  constructor(
    message: string,
    position: Position,
    options: {
      readonly rule?: 'limit';
      readonly referenceLine?: number;
      readonly referenceMessage?: string;
      readonly hint?: string | undefined;
    } = {},
  ) {
    super(message);
    this.rule = options.rule ?? 'syntax';
    this.position = position;
    this.referenceLine = options.referenceLine ?? 1;
    this.referenceMessage = options.referenceMessage ?? message;
    this.hint = options.hint;
  }
}

const mappingValuesMessage = 'mapping values are not allowed in this context';
const missingKeyMessage = 'did not find expected key';
const missingColonMessage = "could not find expected ':'";
const endOfStreamMessage = 'found unexpected end of stream';
const invalidStartMessage = 'found character that cannot start any token';
const missingHyphenMessage = "did not find expected '-' indicator";

/** Maps the YAML library's errors, by code and message pattern, to libyaml's messages. */
const libyamlMessages: readonly (readonly [string, RegExp, string])[] = [
  ['TAB_AS_INDENT', /^/, invalidStartMessage],
  ['BAD_SCALAR_START', /^/, invalidStartMessage],
  ['BLOCK_AS_IMPLICIT_KEY', /^A block sequence/, missingKeyMessage],
  ['BLOCK_AS_IMPLICIT_KEY', /^/, mappingValuesMessage],
  ['MULTILINE_IMPLICIT_KEY', /^/, mappingValuesMessage],
  ['BAD_INDENT', /^Flow/, "did not find expected ',' or ']'"],
  ['BAD_INDENT', /sequence items/, missingHyphenMessage],
  ['BAD_INDENT', /^/, missingKeyMessage],
  ['MISSING_CHAR', /^Implicit map keys/, missingColonMessage],
  ['MISSING_CHAR', /^Missing closing/, endOfStreamMessage],
  ['MISSING_CHAR', /^Sequence item/, missingHyphenMessage],
  ['MISSING_CHAR', /^Block scalars/, missingKeyMessage],
  ['MISSING_CHAR', /^Flow|Expected flow|end with/, "did not find expected ',' or ']'"],
  ['BAD_DQ_ESCAPE', /^/, 'found unknown escape character'],
  ['BAD_ALIAS', /^/, 'did not find expected alphabetic or numeric character'],
  ['BAD_DIRECTIVE', /^/, 'found uknown directive name'],
  ['UNEXPECTED_TOKEN', /block-seq-ind/, 'block sequence entries are not allowed in this context'],
  ['UNEXPECTED_TOKEN', /^/, missingKeyMessage],
];

/** Returns the document's first error. An unknown directive, which the library only warns about, also counts. */
export function findLibraryError(
  document: Document,
  text: string,
  counter: LineCounter,
): YamlError | undefined {
  const directive = document.warnings.find(({ code }) => code === 'BAD_DIRECTIVE');
  const error = document.errors[0] ?? directive;
  if (error === undefined) return undefined;
  const libraryMessage = error.message.split('\n')[0] ?? '';
  const libyamlMessage = libyamlMessages.find(
    ([code, messagePattern]) => code === error.code && messagePattern.test(libraryMessage),
  )?.[2];
  const { line, col } = counter.linePos(Math.min(error.pos[0], text.length));
  const lines = new YamlLineScanner(text);
  const position = lines.skipBlankLines({ line, column: col });
  const libyamlError = predictLibyamlError(libyamlMessage ?? libraryMessage, position, lines);
  const explained = explainSyntax(libyamlError.message, position, lines);
  return new YamlError(libyamlError.message, explained.position, {
    referenceLine: Math.max(1, libyamlError.line - 1),
    hint: explained.hint ?? (libyamlMessage === undefined ? undefined : libraryMessage),
  });
}

/**
 * Returns the message and line that libyaml would report. libyaml reads past the point where the
 * YAML library stops, so it finds some errors on a later line or with a different message.
 */
function predictLibyamlError(
  message: string,
  position: Position,
  lines: YamlLineScanner,
): { readonly message: string; readonly line: number } {
  const { line } = position;
  switch (message) {
    case endOfStreamMessage: {
      const closingLine = lines.findClosingQuoteLine(position);
      return closingLine === undefined
        ? { message, line: lines.endLine }
        : { message: missingKeyMessage, line: closingLine };
    }
    case missingColonMessage:
      return { message, line: lines.findLineAfterScalar(position) };
    case invalidStartMessage:
      if (!lines.lineText(line).startsWith('\t') || !lines.followsPlainScalar(line))
        return { message, line };
      return { message: 'found a tab character that violates indentation', line };
    case missingKeyMessage:
      if (/^\s*\t/.test(lines.lineText(line))) {
        return { message: 'found a tab character where an indentation space is expected', line };
      }
      if (lines.isMisalignedInList(line)) return { message: missingHyphenMessage, line };
      if (position.column > 1 || lines.contentColumn(line) > 1) return { message, line };
      return { message: 'did not find expected <document start>', line };
    case mappingValuesMessage: {
      if (/^[%@`]/.test(lines.textFrom(position))) return { message: invalidStartMessage, line };
      if (position.column > lines.contentColumn(line))
        return { message, line: lines.findColonLine(position) };
      if (lines.textFrom(position).startsWith('- ')) return { message: missingKeyMessage, line };
      // Choose the message that libyaml gives for a line without a colon. It treats the first line of a
      // block as a plain value, and any later line as a key with a missing colon.
      const previousLine = lines.findLineAbove(position);
      const isFirstKey = previousLine === 0 || lines.contentColumn(previousLine) < position.column;
      return {
        message: isFirstKey ? mappingValuesMessage : missingColonMessage,
        line: lines.findLineAfterScalar(position),
      };
    }
    default:
      return { message, line };
  }
}

/** Returns an error for the first character that YAML forbids, such as a control character. */
export function checkControlCharacters(text: string): YamlError | undefined {
  const forbiddenPattern =
    /[\u0000-\u0008\u000b\u000c\u000e-\u001f\u007f-\u0084\u0086-\u009f\ufffe\uffff]/;
  const offset = text.search(forbiddenPattern);
  if (offset < 0) return undefined;
  const precedingLines = text.slice(0, offset).split('\n');
  const position = {
    line: precedingLines.length,
    column: (precedingLines.at(-1) ?? '').length + 1,
  };
  const hint = `found ${describeCharacter(text[offset] ?? '')}: delete it`;
  return new YamlError('control characters are not allowed', position, { hint });
}

/** Formats a value like Go's %#v. Used for keys that are not scalars, such as an unrendered `{{ x }}`. */
export function formatGoValue(node: TreeNode): string {
  switch (node.kind) {
    case 'null':
      return 'interface {}(nil)';
    case 'scalar':
      return node.type === 'string' ? JSON.stringify(node.text) : String(node.value);
    case 'list':
      return `[]interface {}{${node.items.map(formatGoValue).join(', ')}}`;
    case 'map': {
      const entries = node.entries.map(
        ({ key, rawKey, value }) => `${JSON.stringify(rawKey ?? key)}:${formatGoValue(value)}`,
      );
      return `map[interface {}]interface {}{${entries.join(', ')}}`;
    }
    default:
      return node satisfies never;
  }
}
