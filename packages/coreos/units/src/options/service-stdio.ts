// The standard streams of a service's programs, set by StandardInput=, StandardOutput= and
// StandardError=. (systemd.exec(5), LOGGING AND STANDARD INPUT/OUTPUT)
import type { OutputFile, StdioFiles } from '../processes/processes.js';
import type { OptionValues } from './option-values.js';

type Output = 'log' | 'null' | OutputFile;

export type ServiceStdio = {
  readonly input: string | undefined;
  readonly output: Output;
  readonly errors: Output;
};

const journalPattern = /^(journal|syslog|kmsg)(\+console)?$/;
const modes = { file: 'write', append: 'append', truncate: 'truncate' } as const;

export function readStdio(values: OptionValues): ServiceStdio {
  const input = values.parseWith('StandardInput', parseInput, 'null or file:/PATH');
  if (input === 'tty') values.warn('StandardInput', 'reads nothing: a node has no terminal');
  const expected = 'journal, null, inherit, file:/PATH, append:/PATH or truncate:/PATH';
  const read = (key: string): Output | 'inherit' | undefined => {
    const output = values.parseWith(key, parseOutput, expected);
    if (output !== 'tty') return output;
    values.warn(key, 'goes to the log: a node has no terminal');
    return 'log';
  };
  const requested = read('StandardOutput');
  const inputPath = typeof input === 'object' ? input.path : undefined;
  // For stdout, `inherit` means a duplicate of stdin. Stdin is never writable here, so discard the
  // output.
  const output = requested === 'inherit' ? 'null' : (requested ?? 'log');
  const errors = read('StandardError') ?? 'inherit';
  return { input: inputPath, output, errors: errors === 'inherit' ? output : errors };
}

/**
 * Resolves a service's stdio settings to files. `toHostPath` converts a path inside the node to a
 * path on the host.
 */
export function stdioFiles(stdio: ServiceStdio, toHostPath: (path: string) => string): StdioFiles {
  const file = (output: Output): OutputFile | undefined => {
    if (output === 'log') return undefined;
    if (output === 'null') return { path: '/dev/null', mode: 'write' };
    return { ...output, path: toHostPath(output.path) };
  };
  const [output, errors] = [file(stdio.output), file(stdio.errors)];
  return {
    ...(stdio.input === undefined ? {} : { input: toHostPath(stdio.input) }),
    ...(output === undefined ? {} : { output }),
    ...(errors === undefined ? {} : { errors }),
  };
}

function parseInput(text: string): 'null' | 'tty' | { readonly path: string } | undefined {
  if (text === 'null') return 'null';
  if (/^tty(-force|-fail)?$/.test(text)) return 'tty';
  return text.startsWith('file:/') ? { path: text.slice('file:'.length) } : undefined;
}

function parseOutput(text: string): Output | 'inherit' | 'tty' | undefined {
  if (text === 'null' || text === 'inherit' || text === 'tty') return text;
  if (journalPattern.test(text)) return 'log';
  const [, mode, path] = /^(file|append|truncate):(\/.*)$/.exec(text) ?? [];
  if (mode === undefined || path === undefined) return undefined;
  return { path, mode: modes[mode as keyof typeof modes] };
}
