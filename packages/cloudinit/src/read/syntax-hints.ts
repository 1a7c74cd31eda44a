// Turns a YAML syntax error into advice for the file's author: which line is at fault, and how to
// fix it.
import { explainCharacter, strangeMark } from './characters.js';
import type { Position } from './tree-node.js';
import type { YamlLines } from './yaml-lines.js';

/** Hints for common paste and tool mistakes, matched against the text at the error position. */
const commonMistakes: readonly (readonly [RegExp, string])[] = [
  [/^(?:<{7}|={7}|>{7})/, 'a merge conflict was never resolved'],
  [/^```/, 'this is a Markdown code fence: remove the line'],
  [/^[\w-]+:[^\s/]/, 'add a space after ":"'],
  [/^([%@`])/, 'a value that begins with $1 needs quotes'],
];

const templatePattern = /\{\{.*?\}\}|\{%.*?%\}/;

/** The hint for the braces of an unrendered template, which YAML parses as maps. */
export const templateWords = 'is a template that was never filled in';

export type SyntaxHint = { readonly at: Position; readonly hint: string | undefined };

/** `message` is libyaml's error message, and `position` is where the YAML library stopped. */
export function explainSyntax(message: string, position: Position, lines: YamlLines): SyntaxHint {
  // An error that affects a whole document is only detected on a later line.
  const line = message.endsWith('<document start>') ? lines.above(position) : position.line;
  const placeholder = templatePattern.exec(lines.at(line))?.[0];
  if (placeholder !== undefined) return { at: position, hint: `${placeholder} ${templateWords}` };
  const lookalike = strangeMark(lines.at(position.line));
  if (lookalike !== undefined) {
    const hintPosition = { line: position.line, column: lookalike.index + 1 };
    return { at: hintPosition, hint: explainCharacter(lookalike.character) };
  }
  const mistake = commonMistakes.find(([pattern]) => pattern.test(lines.from(position)));
  if (mistake !== undefined) {
    const captured = mistake[0].exec(lines.from(position))?.[1] ?? '';
    return { at: position, hint: mistake[1].replace('$1', () => captured) };
  }
  const openQuoteLine = lines.openQuote(position.line);
  if (openQuoteLine !== undefined)
    return { at: position, hint: `the quote on line ${openQuoteLine} is never closed` };
  const blockKey = findUnderindentedBlockKey(position, lines);
  if (blockKey !== undefined) {
    return {
      at: position,
      hint: `the content of \`${blockKey}\` must be indented further than \`${blockKey}\``,
    };
  }
  if (message.startsWith('mapping values')) return explainColon(position, lines);
  if (message.startsWith("could not find expected ':'"))
    return { at: position, hint: missingColonHint(position, lines) };
  if (message.startsWith('block sequence entries')) {
    return { at: position, hint: 'a list must start on its own line' };
  }
  const key = lines.keyOf(position.line);
  if (
    /^did not find expected (key|'-')/.test(message) &&
    position.column === 1 &&
    key !== undefined
  ) {
    return { at: position, hint: `\`${key}\` is not aligned with any key above it` };
  }
  const isAfterQuote = /["']\s*$/.test(lines.at(position.line).slice(0, position.column - 1));
  return { at: position, hint: isAfterQuote ? 'the preceding quote ends the value' : undefined };
}

function explainColon(position: Position, lines: YamlLines): SyntaxHint {
  if (position.column <= lines.columnOf(position.line))
    return { at: position, hint: missingColonHint(position, lines) };
  const line = lines.colonFrom(position);
  if (line === position.line) return { at: position, hint: 'a value with ": " in it needs quotes' };
  const [key = '', previousKey = ''] = [lines.keyOf(line), lines.keyOf(position.line)];
  const hintPosition = { line, column: lines.columnOf(line) };
  return { at: hintPosition, hint: `\`${key}\` is indented further than \`${previousKey}\`` };
}

function missingColonHint(position: Position, lines: YamlLines): string {
  const text = lines.from(position).trim();
  return /\s/.test(text)
    ? 'this line has no ":" after its key'
    : `\`${text}\` is not followed by ":"`;
}

/** Returns the key of a `|` or `>` block scalar whose content is not indented enough. */
function findUnderindentedBlockKey(position: Position, lines: YamlLines): string | undefined {
  const column = lines.columnOf(position.line);
  const parentLine = lines.above({ line: position.line, column });
  const isBlock = /[|>][-+\d]*\s*$/.test(lines.at(parentLine));
  return isBlock && lines.columnOf(parentLine) <= column ? lines.keyOf(parentLine) : undefined;
}
