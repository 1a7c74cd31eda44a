// Supports a binary that `go test -c` has built. Without its source, only the binary can list its tests.
import { closeSync, mkdtempSync, openSync, readSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { readOutput } from '../files.js';
import type { RunnerContext } from '../runner.js';
import { requireSuccess } from '../toolchain.js';
import type { TestBinary } from './build.js';
import { parseFlags } from './flags.js';

/** The first bytes of ELF and Mach-O executables. The suffix `.test` alone would also match the script `py.test`. */
const executableMagics = ['7f454c46', 'cffaedfe'];

export function isTestBinary([program = '']: readonly string[], cwd: string): boolean {
  if (!/\/.*\.test$/.test(program)) return false;
  const magic = Buffer.alloc(4);
  try {
    const descriptor = openSync(resolve(cwd, program), 'r');
    try {
      readSync(descriptor, magic);
    } finally {
      closeSync(descriptor);
    }
  } catch {
    return false;
  }
  return executableMagics.includes(magic.toString('hex'));
}

export async function listBinary(
  [program = '', ...args]: readonly string[],
  context: RunnerContext,
): Promise<TestBinary> {
  const path = resolve(context.cwd, program);
  const stdoutFile = join(mkdtempSync(join(context.scratch, 'go-')), 'list');
  const words = [path, '-test.list=.', ...parseFlags(args).forwarded];
  const exit = await context.exec({ words, stdoutFile });
  const lines = exit.code === 127 ? [] : readOutput(stdoutFile).split('\n').filter(Boolean);
  requireSuccess(`${program} -test.list`, { ...exit, lines: [...lines, ...exit.lines] });
  // Keep only test names, because TestMain may print other lines.
  const names = lines.filter((line) =>
    /^(?:Test|Fuzz|Example)(?!\p{Ll})[\p{L}\p{N}_]*$/u.test(line),
  );
  const tests = [...new Set(names)].map((name) => ({ name }));
  return { name: '', path, args, directory: context.cwd, start: {}, tests };
}
