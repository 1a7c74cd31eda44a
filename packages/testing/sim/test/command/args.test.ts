// Tests the parsing of corral-sim's command line, and its error messages.
import { describe, expect, it } from 'vitest';
import { parseCommand } from '../../src/command/args.js';

describe('parseCommand', () => {
  it('accepts a single seed, a range of seeds or a time limit', () => {
    expect(parse('--seed 7')).toMatchObject({ kind: 'seeds', from: 7, to: 7, profile: 'swarm' });
    expect(parse('--seeds 1..9 --jobs 2')).toMatchObject({ from: 1, to: 9, jobs: 2 });
    expect(parse('--minutes 0.5')).toMatchObject({ from: 42, to: Infinity, minutes: 0.5 });
    expect(parse('--seed 7 --minutes 1')).toMatchObject({ from: 7, to: Infinity, minutes: 1 });
  });

  it('searches first, unless the arguments select runs of the simulator', () => {
    expect(parse('')).toMatchObject({ kind: 'seeds', searchesFirst: true, minutes: 1 });
    expect(parse('--minutes 5 --jobs 2')).toMatchObject({ searchesFirst: true });
    expect(parse('--seed 7')).toMatchObject({ searchesFirst: false, minutes: undefined });
    expect(parse('--minutes 5 --profile v3')).toMatchObject({ searchesFirst: false });
  });

  it('accepts the `search` and `run` commands', () => {
    expect(parse('search')).toMatchObject({ kind: 'search', from: 42, minutes: 0.5 });
    expect(parse('run a.txt --out b')).toMatchObject({ kind: 'run', file: 'a.txt', outDir: 'b' });
  });

  it('accepts the `crash-points` and `corruption` commands, and JSON settings', () => {
    expect(parse('crash-points')).toMatchObject({ kind: 'crash-points', from: 42 });
    expect(parse('corruption --seed 3')).toMatchObject({ kind: 'corruption', from: 3 });
    expect(parse('--seed 7 --settings {"members":3}')).toMatchObject({ settings: { members: 3 } });
    expect(parse('--seed 7 --world {"members":3}')).toMatchObject({ settings: { members: 3 } });
  });

  it('accepts a cluster size for the `scale` command', () => {
    const scale = { kind: 'scale', workers: 1_000, members: 5, from: 42 };
    expect(parse('scale --members 5')).toMatchObject(scale);
  });

  it.each([
    ['run', 'specify the script to run: corral-sim run FILE'],
    ['run a.txt --seed 5', '--seed has no effect on a script'],
    ['run a.txt b.txt', 'unexpected argument "b.txt"'],
    ['search --profile v3', '--profile cannot be used with the search command'],
    ['--seed x', '--seed must be an integer of at least 0, not "x"'],
    ['--seeds 9..1', '--seeds must be a range FROM..TO, such as 1..1000, not "9..1"'],
    ['--seed 1 --seeds 1..2', '--seed and --seeds cannot be used together'],
    ['--minutes soon', '--minutes must be a number of at least 0.01, not "soon"'],
    [
      'chaos',
      'unknown command "chaos". Choose one of: seeds, search, run, crash-points, corruption, scale',
    ],
    ['--seed 1 --workers 5', '--workers can only be used with the scale command'],
    ['scale --members 0', '--members must be an integer of at least 1, not "0"'],
    ['scale --jobs 2', '--jobs cannot be used with the scale command'],
    ['scale --settings {}', '--settings cannot be used with the scale command'],
    ['--seed 1 --settings {} --world {}', '--world is an alias of --settings: pass only one'],
    ['corruption twice', 'unexpected argument "twice"'],
    [
      '--seed 1 --profile wild',
      /^unknown profile "wild"\. Choose one of: swarm, load, fleet, v3, calm, /,
    ],
    ['--seed 1 --settings {', /^--settings is not valid JSON: /],
    ['--seed 1 --settings 5', '--settings must be a JSON object'],
    ['--seed 1 --world {"everyMs":{"flood":1}}', /^unknown fault "flood"\. Choose one of: /],
    ['--sed 1', /^Unknown option '--sed'/],
  ])('rejects "%s" with an explanation', (commandLine, message) => {
    const result = parseCommand(splitArgs(commandLine), 42);

    expect(result.kind).toBe('usage-error');
    if (result.kind === 'usage-error') expect(result.message).toMatch(message);
  });
});

function splitArgs(commandLine: string): string[] {
  return commandLine.split(' ').filter((arg) => arg !== '');
}

function parse(commandLine: string): unknown {
  const result = parseCommand(splitArgs(commandLine), 42);
  return result.kind === 'command' ? result.command : result;
}
