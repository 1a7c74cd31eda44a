// Turns a YAML syntax error into advice for the file's author: which line is at fault, and how to
// fix it.
import { explainCharacter, findSyntaxLookalike } from './lookalikes.js';
import type { Position } from './tree-node.js';
import type { YamlLineScanner } from './yaml-lines.js';

/**
 * Hints for common mistakes made by pasting or by tools. Each pattern is matched against the text
 * at the error position.
 */
const commonMistakes: readonly (readonly [RegExp, string])[] = [
  [/^(?:<{7}|={7}|>{7})/, 'a merge conflict was never resolved'],
  [/^```/, 'this is a Markdown code fence: remove the line'],
  [/^[\w-]+:[^\s/]/, 'add a space after ":"'],
  [/^([%@`])/, 'a value that begins with $1 needs quotes'],
];

const templatePattern = /\{\{.*?\}\}|\{%.*?%\}/;

/** The end of the hint for an unfilled template such as `{{ token }}`, whose braces YAML parses as maps. */
export const unfilledTemplateHint = 'is a template that was never filled in';

type SyntaxHint = { readonly position: Position; readonly hint: string | undefined };

/**
 * Finds the likely cause of a syntax error, and returns its position and a hint. `message` is
 * libyaml's error message, and `position` is where the YAML library stopped.
 */
export function explainSyntax(
  message: string,
  position: Position,
  lines: YamlLineScanner,
): SyntaxHint {
  // The "<document start>" error is reported at a later line than its cause, so look at an earlier
  // line.
  const line = message.endsWith('<document start>') ? lines.findLineAbove(position) : position.line;
  const placeholder = templatePattern.exec(lines.lineText(line))?.[0];
  if (placeholder !== undefined)
    return { position, hint: `${placeholder} ${unfilledTemplateHint}` };
  const lookalike = findSyntaxLookalike(lines.lineText(position.line));
  if (lookalike !== undefined) {
    const hintPosition = { line: position.line, column: lookalike.index + 1 };
    return { position: hintPosition, hint: explainCharacter(lookalike.character) };
  }
  const mistake = commonMistakes.find(([pattern]) => pattern.test(lines.textFrom(position)));
  if (mistake !== undefined) {
    const captured = mistake[0].exec(lines.textFrom(position))?.[1] ?? '';
    return { position, hint: mistake[1].replace('$1', () => captured) };
  }
  const openQuoteLine = lines.findUnclosedQuoteLine(position.line);
  if (openQuoteLine !== undefined)
    return { position, hint: `the quote on line ${openQuoteLine} is never closed` };
  const blockKey = findUnderindentedBlockKey(position, lines);
  if (blockKey !== undefined) {
    return {
      position,
      hint: `the content of \`${blockKey}\` must be indented further than \`${blockKey}\``,
    };
  }
  if (message.startsWith('mapping values')) return explainColon(position, lines);
  if (message.startsWith("could not find expected ':'"))
    return { position, hint: missingColonHint(position, lines) };
  if (message.startsWith('block sequence entries')) {
    return { position, hint: 'a list must start on its own line' };
  }
  const key = lines.leadingKey(position.line);
  if (
    /^did not find expected (key|'-')/.test(message) &&
    position.column === 1 &&
    key !== undefined
  ) {
    return { position, hint: `\`${key}\` is not aligned with any key above it` };
  }
  const isAfterQuote = /["']\s*$/.test(lines.lineText(position.line).slice(0, position.column - 1));
  return { position, hint: isAfterQuote ? 'the preceding quote ends the value' : undefined };
}

function explainColon(position: Position, lines: YamlLineScanner): SyntaxHint {
  if (position.column <= lines.contentColumn(position.line))
    return { position, hint: missingColonHint(position, lines) };
  const line = lines.findColonLine(position);
  if (line === position.line) return { position, hint: 'a value with ": " in it needs quotes' };
  const [key = '', previousKey = ''] = [lines.leadingKey(line), lines.leadingKey(position.line)];
  const hintPosition = { line, column: lines.contentColumn(line) };
  return { position: hintPosition, hint: `\`${key}\` is indented further than \`${previousKey}\`` };
}

function missingColonHint(position: Position, lines: YamlLineScanner): string {
  const text = lines.textFrom(position).trim();
  return /\s/.test(text)
    ? 'this line has no ":" after its key'
    : `\`${text}\` is not followed by ":"`;
}

/** Returns the key of a `|` or `>` block scalar whose content is not indented enough. */
function findUnderindentedBlockKey(position: Position, lines: YamlLineScanner): string | undefined {
  const column = lines.contentColumn(position.line);
  const parentLine = lines.findLineAbove({ line: position.line, column });
  const isBlock = /[|>][-+\d]*\s*$/.test(lines.lineText(parentLine));
  return isBlock && lines.contentColumn(parentLine) <= column
    ? lines.leadingKey(parentLine)
    : undefined;
}
