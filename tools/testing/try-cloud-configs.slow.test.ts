// Tests the command line of try-cloud-configs.js. The script imports the output of `npm run build`.
import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { expect, it } from 'vitest';

function run(...args: readonly string[]) {
  const file = join(import.meta.dirname, 'try-cloud-configs.js');
  return spawnSync(process.execPath, [file, ...args], { encoding: 'utf8' });
}

it('prints the usage for --help', () => {
  const { stdout, stderr, status } = run('--help');

  expect(stdout).toMatch(
    /^usage: node tools\/testing\/try-cloud-configs\.js DIRECTORY \[--units\]/,
  );
  expect([stderr, status]).toEqual(['', 0]);
});

it.each([
  [['--unit', 'x'], /^Unknown option '--unit'/],
  [[], /^DIRECTORY is missing/],
  [['/none/here'], /^\/none\/here cannot be read: ENOENT/],
])(
  'rejects the arguments %j with a one-line error that points to --help',
  (args, expectedError) => {
    const { stdout, stderr, status } = run(...args);

    expect(stderr).toMatch(expectedError);
    expect(stderr).toMatch(/ --help [^\n]*\n$/);
    expect(stderr.split('\n')).toHaveLength(2);
    expect([stdout, status]).toEqual(['', 2]);
  },
);
