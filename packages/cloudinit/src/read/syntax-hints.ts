// An error of syntax in the words of who wrote the file: which line is meant, and what to change.
import { explainCharacter, strangeMark } from './characters.js';
import type { Position } from './tree-node.js';
import type { YamlLines } from './yaml-lines.js';

/** Text that people paste and tools leave behind, by the text where YAML fails. */
const leftovers: readonly (readonly [RegExp, string])[] = [
  [/^(?:<{7}|={7}|>{7})/, 'a merge conflict was never resolved'],
  [/^```/, 'this is a Markdown code fence: remove the line'],
  [/^[\w-]+:[^\s/]/, 'add a space after ":"'],
  [/^([%@`])/, 'a value that begins with $1 needs quotes'],
];

const template = /\{\{.*?\}\}|\{%.*?%\}/;

/** Explains the braces of an unrendered template, which YAML reads as maps. */
export const templateWords = 'is a template that was never filled in';

export type SyntaxError = { readonly at: Position; readonly hint: string | undefined };

/** `message` is libyaml's; `at` is where the YAML library stopped. */
export function explainSyntax(message: string, at: Position, lines: YamlLines): SyntaxError {
  // An error of a whole document is noticed behind it.
  const line = message.endsWith('<document start>') ? lines.above(at) : at.line;
  const unfilled = template.exec(lines.at(line))?.[0];
  if (unfilled !== undefined) return { at, hint: `${unfilled} ${templateWords}` };
  const strange = strangeMark(lines.at(at.line));
  if (strange !== undefined) {
    const place = { line: at.line, column: strange.index + 1 };
    return { at: place, hint: explainCharacter(strange.character) };
  }
  const found = leftovers.find(([pattern]) => pattern.test(lines.from(at)));
  if (found !== undefined) {
    const part = found[0].exec(lines.from(at))?.[1] ?? '';
    return { at, hint: found[1].replace('$1', () => part) };
  }
  const quote = lines.openQuote(at.line);
  if (quote !== undefined) return { at, hint: `the quote on line ${quote} is never closed` };
  const block = blockAbove(at, lines);
  if (block !== undefined) {
    return { at, hint: `the content of \`${block}\` must be indented further than \`${block}\`` };
  }
  if (message.startsWith('mapping values')) return explainColon(at, lines);
  if (message.startsWith("could not find expected ':'")) return { at, hint: noColon(at, lines) };
  if (message.startsWith('block sequence entries')) {
    return { at, hint: 'a list must start on its own line' };
  }
  const key = lines.keyOf(at.line);
  if (/^did not find expected (key|'-')/.test(message) && at.column === 1 && key !== undefined) {
    return { at, hint: `\`${key}\` is not aligned with any key above it` };
  }
  const isBehindQuote = /["']\s*$/.test(lines.at(at.line).slice(0, at.column - 1));
  return { at, hint: isBehindQuote ? 'the preceding quote ends the value' : undefined };
}

function explainColon(at: Position, lines: YamlLines): SyntaxError {
  if (at.column <= lines.columnOf(at.line)) return { at, hint: noColon(at, lines) };
  const line = lines.colonFrom(at);
  if (line === at.line) return { at, hint: 'a value with ": " in it needs quotes' };
  const [key = '', above = ''] = [lines.keyOf(line), lines.keyOf(at.line)];
  const place = { line, column: lines.columnOf(line) };
  return { at: place, hint: `\`${key}\` is indented further than \`${above}\`` };
}

function noColon(at: Position, lines: YamlLines): string {
  const text = lines.from(at).trim();
  return /\s/.test(text)
    ? 'this line has no ":" after its key'
    : `\`${text}\` is not followed by ":"`;
}

/** The key of a `|` or `>` whose text begins too far left to be one. */
function blockAbove(at: Position, lines: YamlLines): string | undefined {
  const column = lines.columnOf(at.line);
  const above = lines.above({ line: at.line, column });
  const isBlock = /[|>][-+\d]*\s*$/.test(lines.at(above));
  return isBlock && lines.columnOf(above) <= column ? lines.keyOf(above) : undefined;
}
