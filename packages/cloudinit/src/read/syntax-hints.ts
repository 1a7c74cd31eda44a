// Turns a YAML syntax error into advice for the file's author: which line is at fault, and how to
// fix it.
import { explainCharacter, strangeMark } from './characters.js';
import type { Position } from './tree-node.js';
import type { YamlLines } from './yaml-lines.js';

/** Hints for common paste and tool mistakes, matched against the text at the error position. */
const leftovers: readonly (readonly [RegExp, string])[] = [
  [/^(?:<{7}|={7}|>{7})/, 'a merge conflict was never resolved'],
  [/^```/, 'this is a Markdown code fence: remove the line'],
  [/^[\w-]+:[^\s/]/, 'add a space after ":"'],
  [/^([%@`])/, 'a value that begins with $1 needs quotes'],
];

const template = /\{\{.*?\}\}|\{%.*?%\}/;

/** The hint for the braces of an unrendered template, which YAML parses as maps. */
export const templateWords = 'is a template that was never filled in';

export type SyntaxError = { readonly at: Position; readonly hint: string | undefined };

/** `message` is libyaml's error message, and `position` is where the YAML library stopped. */
export function explainSyntax(message: string, at: Position, lines: YamlLines): SyntaxError {
  // An error that affects a whole document is only detected on a later line.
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

/** Returns the key of a `|` or `>` block scalar whose content is not indented enough. */
function blockAbove(at: Position, lines: YamlLines): string | undefined {
  const column = lines.columnOf(at.line);
  const above = lines.above({ line: at.line, column });
  const isBlock = /[|>][-+\d]*\s*$/.test(lines.at(above));
  return isBlock && lines.columnOf(above) <= column ? lines.keyOf(above) : undefined;
}
