// The runner for `cargo test`. Each test is one run of its target's binary. Doctests are not supported.
import { mkdtempSync } from 'node:fs';
import { join } from 'node:path';
import { readOutput } from '../files.js';
import { TestListingError } from '../runner.js';
import type { Runner, Test, RunnerContext } from '../runner.js';
import { requireSuccess } from '../toolchain.js';
import { buildBinaries } from './build.js';
import type { TestBinary } from './build.js';
import { parseCommand, parseHarnessArgs } from './command.js';
import { toCargoResult } from './result.js';

export const cargoRunner: Runner = {
  name: 'cargo test',
  recognizes: (command) => parseCommand(command) !== undefined,
  async list(command, context) {
    const parsed = parseCommand(command);
    if (parsed === undefined) throw new TestListingError('the command is not a plain `cargo test`');
    const tests: Test[] = [];
    for (const binary of await buildBinaries(parsed, context)) {
      tests.push(...(await listTests(binary, context)));
    }
    return tests;
  },
};

async function listTests(binary: TestBinary, context: RunnerContext): Promise<Test[]> {
  const { filters, forwarded } = parseHarnessArgs(binary.args);
  const names = await listNames(binary, [...forwarded, ...filters], context);
  // `--list` also prints ignored tests, which would not run. List those separately, so that they can be filtered
  // out.
  const runsIgnored = forwarded.includes('--ignored') || forwarded.includes('--include-ignored');
  const ignored = new Set(
    runsIgnored || names.length === 0 ? [] : await listNames(binary, ['--ignored'], context),
  );
  const roots = { workspace: binary.workspace, cwd: context.cwd };
  return names
    .filter((name) => !ignored.has(name))
    .map((name) => ({
      id: `${binary.name}::${name}`,
      group: [binary.name, ...name.split('::').slice(0, -1)].join('::'),
      start: () => ({
        invocation: { ...binary.start, words: [binary.path, ...forwarded, '--exact', name] },
        read: (exit) => toCargoResult(name, exit, roots),
      }),
    }));
}

async function listNames(
  binary: TestBinary,
  args: readonly string[],
  context: RunnerContext,
): Promise<string[]> {
  const stdoutFile = join(mkdtempSync(join(context.scratch, 'cargo-')), 'list');
  const words = [binary.path, '--list', ...args];
  requireSuccess(
    `listing ${binary.name}`,
    await context.exec({ ...binary.start, words, stdoutFile }),
  );
  return readOutput(stdoutFile).match(/^.+(?=: test$)/gm) ?? [];
}
