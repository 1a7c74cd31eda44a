// Preserves the exact bytes of command-line arguments and environment variables as raw text. Node
// replaces bytes that are not valid UTF-8 with U+FFFD, both when it reads arguments and when it
// passes them to another program.
import { readFileSync } from 'node:fs';
import { hasRawBytes, decodeRawText, encodeRawText } from '../text/raw-text.js';

const replacementChar = '\ufffd';
/** Linux rejects a single argument of 128 KiB or more. */
const argLengthMax = 100_000;

/**
 * Returns this program's arguments as raw text. If one contains U+FFFD, the original bytes are read
 * from /proc. Throws if they cannot be recovered.
 */
export function readRawArgs(
  args = process.argv.slice(2),
  readProc = readProcEntries,
): readonly string[] {
  if (!args.some((arg) => arg.includes(replacementChar))) return args;
  // The command line also starts with Node's own options and the script path, so take only its tail.
  const rawArgs = readProc('cmdline')?.slice(-args.length);
  if (rawArgs?.every((arg, i) => encodeRawText(arg).toString() === args[i]) === true)
    return rawArgs;
  const position = args.findIndex((arg) => arg.includes(replacementChar)) + 1;
  throw new Error(
    `argument ${position} contains either invalid UTF-8 or the character U+FFFD, which cannot ` +
      'be distinguished on this system',
  );
}

/**
 * Returns this process's initial environment as raw text. Values whose bytes cannot be recovered
 * keep their U+FFFD.
 */
export function readRawEnv(
  variables = process.env,
  readProc = readProcEntries,
): Readonly<Record<string, string | undefined>> {
  const names = Object.keys(variables).filter(
    (name) => variables[name]?.includes(replacementChar) === true,
  );
  if (names.length === 0) return variables;
  const rawEntries = readProc('environ')?.flatMap((line) => {
    const [name, value] = [line.slice(0, line.indexOf('=')), line.slice(line.indexOf('=') + 1)];
    return names.includes(name) ? [[name, value] as const] : [];
  });
  return { ...variables, ...Object.fromEntries(rawEntries ?? []) };
}

function readProcEntries(file: 'cmdline' | 'environ'): readonly string[] | undefined {
  try {
    // Each entry is NUL-terminated.
    return decodeRawText(readFileSync(`/proc/self/${file}`))
      .split('\0')
      .slice(0, -1);
  } catch {
    return undefined;
  }
}

/**
 * Returns a command line that Node can spawn without losing bytes. Node cannot pass invalid UTF-8
 * to a child, so such arguments go through `sh`, which rebuilds them with `printf`.
 */
export function toSpawnableArgs(args: readonly string[]): readonly string[] {
  if (!args.some(hasRawBytes)) return args;
  const line = args.map(toShellExpression).join(' ');
  const chunks = line.match(new RegExp(`[^]{1,${argLengthMax}}`, 'g')) ?? [];
  return ['/bin/sh', '-c', 'IFS=; eval "exec $*"', 'sh', ...chunks];
}

function toShellExpression(arg: string): string {
  // Command substitution strips trailing newlines, so they are appended separately.
  const bytes = encodeRawText(arg).toString('latin1');
  const text = bytes.replace(/\n+$/, '');
  const escaped = text.replace(/[^\w ./:,=@+]/g, (byte) => {
    return `\\${byte.charCodeAt(0).toString(8).padStart(3, '0')}`;
  });
  return `"$(printf '${escaped}')"'${bytes.slice(text.length)}'`;
}
