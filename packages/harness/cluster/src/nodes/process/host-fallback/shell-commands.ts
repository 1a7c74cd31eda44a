// Splits shell text into simple commands, to find out which paths and programs it names. Nothing is
// expanded, and invalid syntax is skipped, because the shell reports it.

type SimpleCommand = {
  /** The words without their quotes. */
  readonly words: readonly string[];
  /** The targets of the command's redirections. */
  readonly redirections: readonly string[];
};

const quoted = String.raw`'[^']*'|"(?:\\[^]|[^"\\])*"|\\[^]`;
const quotedPattern = new RegExp(quoted, 'g');
/** Matches a comment, a redirection operator, a word, or an operator that ends a command. */
const tokenPattern = new RegExp(
  String.raw`#.*|(\d*[<>][<>&|]*)|((?:${quoted}|[^\s'"\\&|;<>()])+)|([&|;()\n])`,
  'g',
);
const arithmeticPattern = /\$\(\([^()]*\)\)/g;
const innermostSubstitutionPattern = /\$\(([^()]*)\)|`([^`]*)`/;
/**
 * The placeholder for text that is known only when the script runs, such as the result of a command
 * substitution.
 */
export const unknownText = '_';

/** Splits a script into simple commands. The commands inside `$(...)` and backticks come first in the result. */
export function splitCommands(script: string): readonly SimpleCommand[] {
  const texts: string[] = [];
  let rest = script.replaceAll('\\\n', '').replace(arithmeticPattern, unknownText);
  while (innermostSubstitutionPattern.test(rest)) {
    rest = rest.replace(innermostSubstitutionPattern, (_, modern?: string, legacy?: string) => {
      texts.push(modern ?? legacy ?? '');
      return unknownText;
    });
  }
  const commands: SimpleCommand[] = [];
  for (const text of [...texts, rest]) {
    let command = { words: [] as string[], redirections: [] as string[] };
    let isRedirection = false;
    for (const [, redirect, word, separator] of `${text}\n`.matchAll(tokenPattern)) {
      if (word !== undefined) command[isRedirection ? 'redirections' : 'words'].push(unquote(word));
      isRedirection = redirect !== undefined;
      if (separator === undefined) continue;
      commands.push(command);
      command = { words: [], redirections: [] };
    }
  }
  return commands;
}

function unquote(word: string): string {
  return word.replace(quotedPattern, (part) => {
    if (part.startsWith('\\')) return part.slice(1);
    const inner = part.slice(1, -1);
    return part.startsWith('"') ? inner.replace(/\\(["\\$`])/g, '$1') : inner;
  });
}
