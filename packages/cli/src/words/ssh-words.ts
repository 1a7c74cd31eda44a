// Separates the options of ssh(1) from Corral's on the command line of `corral ssh`.

/** The hidden option that carries ssh's arguments, one per value. */
export const sshOption = '--ssh-option';

const withValue = 'BbcDEeFIiJLlmOopQRSWw';
const flags = '46AaCfGgKkMNnqsTtVvXxYy';
/** `-n` selects the cluster. `-q` and `-v` apply to both Corral and ssh. */
const [name, forBoth] = ['-n', ['-q', '-v']];

/**
 * Rewrites `ssh [OPTION...] NODE [OPTION...] [--] [COMMAND...]` so that each of ssh's arguments is
 * a value of the hidden option. Unknown options are left for commander to reject. Other commands
 * are returned unchanged.
 */
export function gatherSshOptions(words: readonly string[]): readonly string[] {
  if (words[0] !== 'ssh') return words;
  const gathered = ['ssh'];
  let hasNode = false;
  for (let i = 1; i < words.length; i += 1) {
    const word = words[i] ?? '';
    const isCommand = !word.startsWith('-') || word === '-';
    if (word === '--' || (isCommand && hasNode)) return [...gathered, ...words.slice(i)];
    if (isCommand) {
      gathered.push(word);
      hasNode = true;
    } else if (word === name || word === '--name') {
      gathered.push(word, ...words.slice(i + 1, i + 2));
      i += 1;
    } else {
      const count = wordsOfSsh(word);
      if (count === 0 || forBoth.includes(word)) gathered.push(word);
      const own = words.slice(i, i + count);
      gathered.push(...own.map((one) => `${sshOption}=${one}`));
      i += Math.max(0, count - 1);
    }
  }
  return gathered;
}

/**
 * Returns how many arguments an ssh option spans: 0 if `arg` is not one, and 2 if its value
 * follows, as in `-L 80:a:80` or `-fNL 80:a:80`.
 */
function wordsOfSsh(word: string): 0 | 1 | 2 {
  if (word.startsWith('--') || word.startsWith(name)) return 0;
  for (const [i, letter] of Array.from(word.slice(1)).entries()) {
    if (withValue.includes(letter)) return i + 2 === word.length ? 2 : 1;
    if (!flags.includes(letter)) return 0;
  }
  return 1;
}
