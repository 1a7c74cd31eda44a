// Tests how arguments are split between Corral and the program that it runs.
import { Command } from 'commander';
import { describe, expect, it, onTestFinished } from 'vitest';
import { delimitChildArgs } from '../../src/args/child-args.js';
import { wrapSshOptions } from '../../src/args/ssh-args.js';
import { runInProcess, createTempHome } from '../run-cli.js';

function createProgram(): Command {
  const program = new Command('corral');
  program
    .command('exec')
    .argument('<node>')
    .argument('<command...>')
    .option('-n, --name <name>')
    .option('-q, --quiet');
  program.command('status').argument('[name]');
  return program;
}

it.each([
  ['exec n1 ls -l', 'exec n1 -- ls -l'],
  ['exec n1 -n a -- ls -n 3', 'exec n1 -n a -- ls -n 3'],
  ['exec n1 -n a ls -n 3', 'exec n1 -n a -- ls -n 3'],
  ['exec -n a n1 ls -- -l', 'exec -n a n1 -- ls -- -l'],
  ['exec -q n1 --name=a ls', 'exec -q n1 --name=a -- ls'],
  ['exec n1 -na ls', 'exec n1 -na -- ls'],
  ['exec n1 - x', 'exec n1 -- - x'],
  ['exec n1', 'exec n1'],
  ['exec n1 -n', 'exec n1 -n'],
  ['status a -x', 'status a -x'],
  ['nothing a b', 'nothing a b'],
])('rewrites "%s" to "%s"', (line, expected) => {
  expect(delimitChildArgs(createProgram(), line.split(' ')).join(' ')).toBe(expected);
});

describe('corral ssh', () => {
  it.each([
    ['ssh n1 -L 8080:localhost:80', 'ssh n1 +-L +8080:localhost:80'],
    ['ssh -N -D1080 -n a n1', 'ssh +-N +-D1080 -n a n1'],
    ['ssh -fNL 80:a:80 n1 ls -L x', 'ssh +-fNL +80:a:80 n1 ls -L x'],
    ['ssh n1 -o A=b -- ls -o c', 'ssh n1 +-o +A=b -- ls -o c'],
    ['ssh -vvv -q n1', 'ssh +-vvv -q +-q n1'],
    ['ssh -na --name b n1 -R 1:b:2', 'ssh -na --name b n1 +-R +1:b:2'],
    ['ssh --nmae a -z n1', 'ssh --nmae a -z n1'],
    ['exec n1 -L x', 'exec n1 -L x'],
  ])('rewrites "%s" to "%s"', (line, expected) => {
    const args = wrapSshOptions(line.split(' '));

    expect(args.join(' ').replaceAll('--ssh-option=', '+')).toBe(expected);
  });

  it('rejects an unknown option, and hides --ssh-option from the help', async () => {
    const home = createTempHome(onTestFinished);
    const result = await runInProcess(['ssh', '-z', 'n1'], { home });
    const help = await runInProcess(['ssh', '--help'], { home });

    expect([result.code, result.stderr]).toEqual([
      2,
      expect.stringContaining("unknown option '-z'"),
    ]);
    expect(help.stdout).toContain('corral ssh n1 -L 8080:localhost:80');
    expect(help.stdout).not.toContain('--ssh-option');
  });
});

describe('corral exec', () => {
  const run = (...args: readonly string[]): ReturnType<typeof runInProcess> =>
    runInProcess(args, { home: createTempHome(onTestFinished) });

  it("accepts Corral's options between the node and the command", async () => {
    const result = await run('exec', 'n1', '-n', 'some', '--', 'ls', '-n', 'other');

    expect(result.stderr).toContain('no cluster "some"');
  });

  it('passes everything after `--` to the command, even `-o json`', async () => {
    const result = await run('exec', 'n1', '-n', 'some', '--', 'ls', '-o', 'json');

    expect(result.stderr).toContain('E_UNKNOWN_CLUSTER');
    expect(result.stdout).toBe('');
  });

  it('rejects an unknown option before `--`', async () => {
    const result = await run('exec', 'n1', '--nmae', 'some', '--', 'ls');

    expect([result.code, result.stderr]).toEqual([2, expect.stringContaining("option '--nmae'")]);
  });
});
