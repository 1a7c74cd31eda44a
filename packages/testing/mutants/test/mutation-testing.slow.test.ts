// Runs mutation testing end to end on a small source file, as `npx nx run mutants:mutation` does.
import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { expect, it } from 'vitest';

it.each(['--killed', '--noticed'])(
  'counts a mutant that crashes the process as killed, and lists it with `%s`',
  (flag) => {
    const dir = 'packages/testing/mutants/test/fixtures';
    const command = join(import.meta.dirname, '../dist/survivors/main.js');
    const args = [`${dir}/increment.ts`, '--tests', `${dir}/increment.cases.ts`, flag];

    const { status, stdout } = spawnSync(process.execPath, [command, ...args], {
      encoding: 'utf8',
    });

    expect(stdout).toMatch(
      /count === 2 -> true\n.*increments a small count: the test process exited\n/,
    );
    expect(stdout).toMatch(/count \+ 1 -> count - 1\n.*increments a small count: expected/);
    expect(stdout).toMatch(/increment\.ts:4\n.*\n {4}count > 3 -> count >= 3\n/);
    expect(status).toBe(1);
  },
);
