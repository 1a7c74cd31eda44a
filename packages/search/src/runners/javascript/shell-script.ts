// Splits a script of package.json into its commands, if it is no more than commands joined by `&&`.
// Words stay as they are written: expanding them is left to the shell.
import { TestListingError } from '../runner.js';

const quoted = String.raw`'[^']*'|"(?:\\[^]|[^"\\])*"|\\[^]`;
const substitution = String.raw`\$\((?:${quoted}|[^()'"\\])*\)|\x60[^\x60]*\x60`;
const word = String.raw`(?:${quoted}|${substitution}|[^\s'"\\\x60&|;<>()])+`;
// Corral reads stdout and stderr together, so `2>&1` changes nothing.
const token = new RegExp(String.raw`(2>&1)|(&&)|(${word})|(\|\||\n|\S)`, 'g');

const constructs: Readonly<Record<string, string>> = {
  '|': 'a pipe',
  '&': 'a background job',
  '||': 'an alternative (||)',
  ';': 'commands that run whether or not the one before them fails',
  '\n': 'several lines',
  '<': 'a redirection',
  '>': 'a redirection',
  '(': 'a subshell',
};

/** Throws TestListingError, whose message starts with `owner`. */
export function splitScript(script: string, owner: string): readonly (readonly string[])[] {
  const commands: string[][] = [[]];
  for (const [, , and, text, other] of script.trim().matchAll(token)) {
    if (other !== undefined) {
      throw new TestListingError(
        `${owner} contains ${constructs[other] ?? `an unmatched ${other}`}`,
      );
    }
    if (text?.startsWith('#') === true) break;
    if (and !== undefined) commands.push([]);
    if (text !== undefined) commands.at(-1)?.push(text);
  }
  return commands.filter((words) => words.length > 0);
}

/** The word without its quotes, and with nothing expanded. */
export function unquote(text: string): string {
  return text.replace(new RegExp(quoted, 'g'), (part) => {
    if (part.startsWith('\\')) return part.slice(1);
    const inner = part.slice(1, -1);
    return part.startsWith('"') ? inner.replace(/\\(["\\$`])/g, '$1') : inner;
  });
}

/** Whether the shell would do more than remove its quotes. */
export function needsShell(text: string): boolean {
  return /[$`]/.test(live(text)) || /^~|[*?[{]/.test(text.replace(new RegExp(quoted, 'g'), '_'));
}

/** The names of the variables that the word reads. */
export function variablesIn(text: string): readonly string[] {
  return [...live(text).matchAll(/\$\{?(\w+)/g)].map(([, name = '']) => name);
}

/** Without the parts in which `$` has no meaning. */
function live(text: string): string {
  return text.replace(new RegExp(quoted, 'g'), (part) =>
    part.startsWith('"') ? part.replace(/\\[^]/g, '') : '',
  );
}
