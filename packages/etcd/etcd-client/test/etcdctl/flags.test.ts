// Tests the command-line parser of the v2 etcdctl.
import { describe, expect, it } from 'vitest';
import { commands } from '../../src/etcdctl/command-table.js';
import {
  EtcdctlUsageError,
  parseCommandLine,
  readDuration,
  readNumber,
} from '../../src/etcdctl/flags.js';
import type { FlagValues } from '../../src/etcdctl/flags.js';
import { commandHelp, globalHelp } from '../../src/etcdctl/help.js';

function parseOrError(line: string): unknown {
  try {
    const { global, command, flags, args } = parseCommandLine(line.split(' ').filter(Boolean));
    return [joinValues(global), command, joinValues(flags), args];
  } catch (error) {
    if (!(error instanceof EtcdctlUsageError)) throw error;
    return `${error.code}: ${error.message}`;
  }
}

function joinValues(values: FlagValues): unknown {
  return Object.fromEntries(
    [...values].map(([name, flagValues]) => [name, flagValues.join(' | ')]),
  );
}

describe('parseCommandLine', () => {
  it.each<[string, unknown]>([
    ['get /a', [{}, 'get', {}, ['/a']]],
    [
      '--no-sync -o json get --quorum /a',
      [{ 'no-sync': 'true', output: 'json' }, 'get', { quorum: 'true' }, ['/a']],
    ],
    ['--endpoints=a,b ls', [{ endpoints: 'a,b' }, 'ls', {}, []]],
    ['set /a 1 --ttl 60', [{}, 'set', { ttl: '60' }, ['/a', '1']]],
    ['set /a --ttl=60 1', [{}, 'set', { ttl: '60' }, ['/a', '1']]],
    ['ls / --recursive -p', [{}, 'ls', { recursive: 'true', p: 'true' }, ['/']]],
    ['set -- /a -5', [{}, 'set', {}, ['/a', '-5']]],
    ['set /a -- --ttl', [{}, 'set', {}, ['/a', '--ttl']]],
    ['set /a -5', [{}, 'set', {}, ['/a', '-5']]],
    ['set /a -', [{}, 'set', {}, ['/a', '-']]],
    ['set /a --swap-with-value=a=b', [{}, 'set', { 'swap-with-value': 'a=b' }, ['/a']]],
    ['member list', [{}, 'member list', {}, []]],
    ['member add n4 http://p', [{}, 'member add', {}, ['n4', 'http://p']]],
    ['', [{}, '', {}, []]],
    ['--no-sync=false --debug=1 get -q=F /a', [{ debug: 'true' }, 'get', {}, ['/a']]],
    ['--no-sync --no-sync=0 -C a ls -r', [{ peers: 'a' }, 'ls', { recursive: 'true' }, []]],
    ['import --hidden a --hidden=b -c 3', [{}, 'import', { hidden: 'a | b', c: '3' }, []]],
    ['set --ttl 1 --ttl 2 /a', [{}, 'set', { ttl: '2' }, ['/a']]],
    ['exec-watch /a -- sh -c x', [{}, 'exec-watch', {}, ['/a', 'sh', '-c', 'x']]],
    ['exec-watch /a -r -- sh -r', [{}, 'exec-watch', { recursive: 'true' }, ['/a', 'sh', '-r']]],
    ['exec-watch /a sh -r -- b', [{}, 'exec-watch', {}, ['/a', 'sh', '-r', '--', 'b']]],
    ['exec-watch -- /a -r', [{}, 'exec-watch', {}, ['/a', '-r']]],
    ['get /a --help', [{}, 'get', { help: 'true' }, ['/a']]],
    ['member', [{}, 'member', {}, []]],
    ['member --help', [{}, 'member', { help: 'true' }, []]],
  ])('parses %j as etcdctl does', (line, expected) => {
    expect(parseOrError(line)).toEqual(expected);
  });

  it.each([
    ['--bogus get /a', 'flag provided but not defined: -bogus'],
    ['ls --bogus /', 'flag provided but not defined: -bogus'],
    ['set /a 1 --ttl', 'flag needs an argument: -ttl'],
    ['--usernam x get /a', 'flag provided but not defined: -usernam'],
    ['--no-sync=x get /a', 'invalid boolean value "x" for -no-sync: parse error'],
    ['get --quorum= /a', 'invalid boolean value "" for -quorum: parse error'],
    ['member --bogus', 'flag provided but not defined: -bogus'],
  ])('rejects %j with a reason', (line, message) => {
    expect(parseOrError(line)).toBe(`E_ETCDCTL_USAGE: ${message}`);
  });

  it('has a help entry for every command', () => {
    const missing = Object.keys(commands).filter((name) => {
      const [first = '', second] = name.split(' ');
      const helpText = second === undefined ? globalHelp() : (commandHelp(first) ?? '');
      return !helpText.includes(`\n   ${second ?? first} `);
    });

    expect(missing).toEqual([]);
    expect(commandHelp('import')).toContain('   etcdctl import [command options]  \n');
    expect(commandHelp('bogus')).toBeUndefined();
  });
});

it.each<[string, number | string]>([
  ['500ms', 500],
  ['2s', 2_000],
  ['1m30s', 90_000],
  ['1.5h', 5_400_000],
  ['5', 'invalid value "5" for flag -timeout: parse error'],
  ['s', 'invalid value "s" for flag -timeout: parse error'],
])('parses the duration %s as %s', (text, expected) => {
  const line = parseCommandLine(['--timeout', text, 'get', '/a']);
  const read = (): number => readDuration(line, 'timeout', 7);

  if (typeof expected === 'number') expect(read()).toBe(expected);
  else expect(read).toThrow(expected);
});

it('names the flag when it rejects an invalid number', () => {
  const line = parseCommandLine(['set', '--ttl', 'abc', '/a', '1']);

  expect(() => readNumber(line, 'ttl')).toThrow('invalid value "abc" for flag -ttl: parse error');
  expect(readNumber(line, 'swap-with-index')).toBe(0);
  expect(readDuration(line, 'timeout', 7)).toBe(7);
});
