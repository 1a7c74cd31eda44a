// Splits shell scripts into words and commands. Shell words keep their quotes and are not expanded, because that is
// left to the shell.
import { TestListingError } from './runner.js';

const quoted = String.raw`'[^']*'|"(?:\\[^]|[^"\\])*"|\\[^]`;
const substitution = String.raw`\$\((?:${quoted}|[^()'"\\])*\)|\x60[^\x60]*\x60`;
const word = String.raw`(?:${quoted}|${substitution}|[^\s'"\\\x60&|;<>()])+`;
// Matches one token: `2>&1`, `&&`, a word, or any other operator. `2>&1` is matched separately so that it can be
// ignored, because Corral reads stdout and stderr together anyway.
const tokenPattern = new RegExp(String.raw`(2>&1)|(&&)|(${word})|(\|\||>>|\n|\S)`, 'g');

const descriptionByOperator: Readonly<Record<string, string>> = {
  '|': 'a pipe',
  '&': 'a background job',
  '||': 'an alternative (||)',
  ';': 'commands that run whether or not the one before them fails',
  '\n': 'several lines',
  '<': 'a redirection',
  '>': 'a redirection',
  '>>': 'a redirection',
  '(': 'a subshell',
};

/**
 * Splits a script into commands, each a list of words. Only commands joined by `&&` are supported. For other syntax,
 * it throws a TestListingError, in which `scriptLabel` names the script.
 */
export function splitScript(script: string, scriptLabel: string): readonly (readonly string[])[] {
  const commands: string[][] = [[]];
  for (const [, , andOperator, text, unsupported] of script.trim().matchAll(tokenPattern)) {
    if (unsupported !== undefined) {
      throw new TestListingError(
        `${scriptLabel} contains ${descriptionByOperator[unsupported] ?? `an unmatched ${unsupported}`}`,
      );
    }
    if (text?.startsWith('#') === true) break;
    if (andOperator !== undefined) commands.push([]);
    if (text !== undefined) commands.at(-1)?.push(text);
  }
  return commands.filter((words) => words.length > 0);
}

/** Splits any text into words and operators, including the commands of a `$(...)` substitution. */
export function splitTokens(text: string): readonly string[] {
  const script = text.replaceAll('\\\n', ' ').replaceAll('$(', () => '$ (');
  return (script.match(tokenPattern) ?? []).filter((token) => !/^(2>&1|[()<'"`])$/.test(token));
}

/** Splits any text into commands, at every operator. */
export function splitCommands(text: string): readonly (readonly string[])[] {
  const commands: string[][] = [[]];
  for (const token of splitTokens(text)) {
    if (/^[;&|>\n]/.test(token)) commands.push([]);
    else commands.at(-1)?.push(token);
  }
  return commands;
}

/** Removes the quotes from a shell word, and expands nothing. */
export function unquote(text: string): string {
  return text.replace(new RegExp(quoted, 'g'), (part) => {
    if (part.startsWith('\\')) return part.slice(1);
    const inner = part.slice(1, -1);
    return part.startsWith('"') ? inner.replace(/\\(["\\$`])/g, '$1') : inner;
  });
}

/** Whether the word contains something that a shell would expand, such as a variable or a glob. */
export function needsShell(text: string): boolean {
  return (
    /[$`]/.test(removeLiteralParts(text)) ||
    /^~|[*?[{]/.test(text.replace(new RegExp(quoted, 'g'), '_'))
  );
}

/** Returns the names of the variables that a shell word references. */
export function findVariables(text: string): readonly string[] {
  return [...removeLiteralParts(text).matchAll(/\$\{?(\w+)/g)].map(([, name = '']) => name);
}

/** Removes the quoted and escaped parts in which `$` has no special meaning. */
function removeLiteralParts(text: string): string {
  return text.replace(new RegExp(quoted, 'g'), (part) =>
    part.startsWith('"') ? part.replace(/\\[^]/g, '') : '',
  );
}
