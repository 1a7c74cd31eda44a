// The words of a command line with all their bytes, as raw text: Node puts U+FFFD in place of those that are no UTF-8,
// on the way in and on the way to another program.
import { readFileSync } from 'node:fs';
import { hasRawBytes, rawText, rawTextBytes } from '../text/raw-text.js';

const lost = '\ufffd';
/** Linux refuses a single word of 128 KiB. */
const wordMax = 100_000;

/**
 * The words behind the name of this program. Throws where bytes of them are lost for good: the system does not show
 * how the process was started.
 */
export function ownWords(words = process.argv.slice(2), show = shownBySystem): readonly string[] {
  if (!words.some((word) => word.includes(lost))) return words;
  // Node's own words, and the file of the program, stand before them.
  const whole = show('cmdline')?.slice(-words.length);
  if (whole?.every((word, at) => rawTextBytes(word).toString() === words[at]) === true)
    return whole;
  const at = words.findIndex((word) => word.includes(lost)) + 1;
  throw new Error(
    `argument ${at} contains either invalid UTF-8 or the character U+FFFD, which cannot ` +
      'be distinguished on this system',
  );
}

/** The variables of this process, as it was started. Those whose bytes are lost for good have U+FFFD. */
export function ownVariables(
  variables = process.env,
  show = shownBySystem,
): Readonly<Record<string, string | undefined>> {
  const names = Object.keys(variables).filter((name) => variables[name]?.includes(lost) === true);
  if (names.length === 0) return variables;
  const found = show('environ')?.flatMap((line) => {
    const [name, value] = [line.slice(0, line.indexOf('=')), line.slice(line.indexOf('=') + 1)];
    return names.includes(name) ? [[name, value] as const] : [];
  });
  return { ...variables, ...Object.fromEntries(found ?? []) };
}

function shownBySystem(file: 'cmdline' | 'environ'): readonly string[] | undefined {
  try {
    // Each ends with a zero.
    return rawText(readFileSync(`/proc/self/${file}`))
      .split('\0')
      .slice(0, -1);
  } catch {
    return undefined;
  }
}

/** The program and its words for a command line of raw text: a shell writes the bytes that Node cannot pass on. */
export function startableWords(words: readonly string[]): readonly string[] {
  if (!words.some(hasRawBytes)) return words;
  const line = words.map(writtenByShell).join(' ');
  const parts = line.match(new RegExp(`[^]{1,${wordMax}}`, 'g')) ?? [];
  return ['/bin/sh', '-c', 'IFS=; eval "exec $*"', 'sh', ...parts];
}

function writtenByShell(word: string): string {
  // A shell cuts off the ends of the last lines of what it takes from a command.
  const bytes = rawTextBytes(word).toString('latin1');
  const text = bytes.replace(/\n+$/, '');
  const escaped = text.replace(/[^\w ./:,=@+]/g, (byte) => {
    return `\\${byte.charCodeAt(0).toString(8).padStart(3, '0')}`;
  });
  return `"$(printf '${escaped}')"'${bytes.slice(text.length)}'`;
}
