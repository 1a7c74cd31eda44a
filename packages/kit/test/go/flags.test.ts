// Tests that flags are parsed exactly as Go's flag package parses them.
import { describe, expect, it } from 'vitest';
import { goFlagsMessage, parseGoBoolean, parseGoFlags } from '../../src/go/flags.js';

const declaredFlags = new Map([
  ['name', { boolean: false }],
  ['v', { boolean: true }],
]);

function parseOrError(...args: string[]): unknown {
  const result = parseGoFlags(args, declaredFlags);
  if (!result.ok) return goFlagsMessage(result.problem);
  return { values: Object.fromEntries(result.flags.values), rest: result.flags.rest };
}

describe('parseGoFlags', () => {
  it.each([
    [['-name', 'a'], { name: 'a' }, []],
    [['--name', 'a'], { name: 'a' }, []],
    [['-name=a=b'], { name: 'a=b' }, []],
    [['--name='], { name: '' }, []],
    [['-name', '-v'], { name: '-v' }, []],
    [['-name', '--'], { name: '--' }, []],
    [['-name', 'a', '--name=b'], { name: 'b' }, []],
    [['-v', 'false'], { v: 'true' }, ['false']],
    [['-v=false'], { v: 'false' }, []],
    [['-v', '--', '-name'], { v: 'true' }, ['-name']],
    [['word', '-v'], {}, ['word', '-v']],
    [['-', '-v'], {}, ['-', '-v']],
    [['', '-v'], {}, ['', '-v']],
    [[], {}, []],
  ])('parses %j', (args, values, rest) => {
    expect(parseOrError(...args)).toEqual({ values, rest });
  });

  it.each([
    [['-bogus'], 'flag provided but not defined: -bogus'],
    [['--bogus=1'], 'flag provided but not defined: -bogus'],
    [['-v', '-name'], 'flag needs an argument: -name'],
    [['---v'], 'bad flag syntax: ---v'],
    [['-=x'], 'bad flag syntax: -=x'],
    [['--=x'], 'bad flag syntax: --=x'],
    [['-h'], 'help requested'],
    [['--help'], 'help requested'],
  ])('rejects %j', (args, message) => {
    expect(parseOrError(...args)).toBe(message);
  });

  it('joins the values of a repeatable flag with commas', () => {
    const result = parseGoFlags(
      ['-url=a,b', '--url', 'c'],
      new Map([['url', { boolean: false, repeats: true }]]),
    );

    expect(result.ok && result.flags.values.get('url')).toBe('a,b,c');
  });

  it('treats -h as an ordinary flag if it is declared', () => {
    const result = parseGoFlags(['-h', 'x'], new Map([['h', { boolean: false }]]));

    expect(result.ok && result.flags.values.get('h')).toBe('x');
  });
});

it.each([
  ['1 t T TRUE true True', true],
  ['0 f F FALSE false False', false],
  ['yes no on tRUE 2 -1 truefalse', undefined],
])('parses %s as %j, like strconv.ParseBool', (spellings, value) => {
  expect(spellings.split(' ').map(parseGoBoolean)).toEqual(spellings.split(' ').map(() => value));
});

it('does not parse the empty string as a boolean', () => {
  expect(parseGoBoolean('')).toBeUndefined();
});
