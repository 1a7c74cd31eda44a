// A binary that `go test -c` has built. Without its source, only the binary can list its tests.
import { closeSync, mkdtempSync, openSync, readSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { readOutput } from '../files.js';
import type { RunnerContext } from '../runner.js';
import { requireSuccess } from '../toolchain.js';
import type { TestBinary } from './build.js';
import { parseFlags } from './flags.js';

/** ELF and Mach-O: `py.test` is a script. */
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
  bench: RunnerContext,
): Promise<TestBinary> {
  const path = resolve(bench.cwd, program);
  const stdoutFile = join(mkdtempSync(join(bench.scratch, 'go-')), 'list');
  const words = [path, '-test.list=.', ...parseFlags(args).kept];
  const exit = await bench.exec({ words, stdoutFile });
  const lines = exit.code === 127 ? [] : readOutput(stdoutFile).split('\n').filter(Boolean);
  requireSuccess(`${program} -test.list`, { ...exit, lines: [...lines, ...exit.lines] });
  // TestMain may print, too.
  const names = lines.filter((line) =>
    /^(?:Test|Fuzz|Example)(?!\p{Ll})[\p{L}\p{N}_]*$/u.test(line),
  );
  const tests = [...new Set(names)].map((name) => ({ name }));
  return { name: '', path, args, directory: bench.cwd, start: {}, tests };
}
