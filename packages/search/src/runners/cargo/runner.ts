// `cargo test`: each test is one run of its target's binary. Doctests are left out.
import { mkdtempSync } from 'node:fs';
import { join } from 'node:path';
import { readOutput } from '../files.js';
import { TestListingError } from '../runner.js';
import type { Runner, Test, RunnerContext } from '../runner.js';
import { requireSuccess } from '../toolchain.js';
import { buildBinaries } from './build.js';
import type { TestBinary } from './build.js';
import { parseCommand, parseHarnessArgs } from './command.js';
import { resultOf } from './result.js';

export const cargoRunner: Runner = {
  name: 'cargo test',
  recognizes: (command) => parseCommand(command) !== undefined,
  async list(command, bench) {
    const parsed = parseCommand(command);
    if (parsed === undefined) throw new TestListingError('the command is not a plain `cargo test`');
    const tests: Test[] = [];
    for (const binary of await buildBinaries(parsed, bench)) {
      tests.push(...(await testsOf(binary, bench)));
    }
    return tests;
  },
};

async function testsOf(binary: TestBinary, bench: RunnerContext): Promise<Test[]> {
  const { filters, kept } = parseHarnessArgs(binary.args);
  const names = await namesIn(binary, [...kept, ...filters], bench);
  // The list has the ignored tests, too, even where they would not run.
  const runsIgnored = kept.includes('--ignored') || kept.includes('--include-ignored');
  const ignored = new Set(
    runsIgnored || names.length === 0 ? [] : await namesIn(binary, ['--ignored'], bench),
  );
  const source = { workspace: binary.workspace, cwd: bench.cwd };
  return names
    .filter((name) => !ignored.has(name))
    .map((name) => ({
      id: `${binary.name}::${name}`,
      group: [binary.name, ...name.split('::').slice(0, -1)].join('::'),
      start: () => ({
        invocation: { ...binary.start, words: [binary.path, ...kept, '--exact', name] },
        read: (exit) => resultOf(name, exit, source),
      }),
    }));
}

async function namesIn(
  binary: TestBinary,
  args: readonly string[],
  bench: RunnerContext,
): Promise<string[]> {
  const stdoutFile = join(mkdtempSync(join(bench.scratch, 'cargo-')), 'list');
  const words = [binary.path, '--list', ...args];
  requireSuccess(
    `listing ${binary.name}`,
    await bench.exec({ ...binary.start, words, stdoutFile }),
  );
  return readOutput(stdoutFile).match(/^.+(?=: test$)/gm) ?? [];
}
