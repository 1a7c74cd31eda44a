import { describe, expect, it } from 'vitest';
import { readCommandLine } from '../../../src/fleetctl/cli/command-line.js';
import { commands } from '../../../src/fleetctl/cli/command-table.js';
import { fleetctl } from '../../support/fleetctl.js';

const read = (line: string, environment: Record<string, string> = {}) =>
  readCommandLine(line.split(' '), environment);

describe('readCommandLine', () => {
  it('accepts flags anywhere, and abbreviated commands', () => {
    const { command, flags, words } = read('--endpoint http://a list-m --l --fields=ip x');

    expect([command, words]).toEqual(['list-machines', ['x']]);
    expect(flags.text('endpoint')).toBe('http://a');
    expect([flags.isOn('full'), flags.isOn('no-legend'), flags.text('fields')]).toEqual([
      true,
      false,
      'ip',
    ]);
  });

  it('prefers flags over environment variables, and those over defaults', () => {
    const environment = { FLEETCTL_ENDPOINT: 'http://b', FLEETCTL_DEBUG: '1', FLEETCTL_TUNNEL: '' };

    expect(read('cat', environment).flags.text('endpoint')).toBe('http://b');
    expect(read('cat', environment).flags.isOn('debug')).toBe(true);
    expect(read('--endpoint http://a cat', environment).flags.text('endpoint')).toBe('http://a');
    expect(read('cat').flags.text('endpoint')).toBe('unix:///var/run/fleet.sock');
  });

  it.each([
    ['bogus', 'unknown command "bogus". See fleetctl --help'],
    [
      'list-unit',
      'list-unit is ambiguous: it could be list-units or list-unit-files. See fleetctl --help',
    ],
    ['cat --bogus', 'unknown flag --bogus. See fleetctl --help'],
    ['cat --replace', 'cat has no flag --replace. See fleetctl cat --help'],
    ['--endpoint', '--endpoint needs a value. See fleetctl --help'],
    ['start --no-block=x', '--no-block: "x" must be true or false. See fleetctl --help'],
    ['start --block-attempts x', '--block-attempts: "x" is not a number. See fleetctl --help'],
  ])('rejects an invalid command line with exit code 2: %s', async (line, message) => {
    const result = await fleetctl(line.split(' '));

    expect(result).toMatchObject({ code: 2, stdout: '', stderr: `fleetctl: ${message}\n` });
    expect(() => read(line)).toThrow(expect.objectContaining({ code: 'E_FLEETCTL_USAGE' }));
  });
});

describe('help', () => {
  it('lists every command, and is printed when no command is given', async () => {
    const { stdout, code } = await fleetctl([]);

    expect(code).toBe(0);
    for (const name of Object.keys(commands)) expect(stdout).toContain(`\n\t${name} `);
    expect((await fleetctl(['-h'])).stdout).toBe(stdout);
  });

  it('lists the flags of a command', async () => {
    const { stdout } = await fleetctl(['help', 'journal']);

    expect(stdout).toContain('  -f, --follow');
    expect((await fleetctl(['journal', '--help'])).stdout).toBe(stdout);
  });
});

it.each(['verify a', 'submit --sign a'])('exits with 2 for the deprecated %s', async (line) => {
  expect((await fleetctl(line.split(' '))).code).toBe(2);
});
