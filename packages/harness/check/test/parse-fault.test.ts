import { describe, expect, it } from 'vitest';
import { parseFault } from '../src/parse-fault.js';

const links = [{ from: 'n1', to: 'n2' }];

describe('parseFault', () => {
  it.each([
    { kind: 'kill', node: 'n1' },
    { kind: 'discovery' },
    { kind: 'no-leader' },
    { kind: 'cut', links },
    { kind: 'slow', links, delayMs: 80, jitterMs: 0 },
    { kind: 'slow', links, delayMs: 0, jitterMs: 0, bytesPerSecond: 1000 },
    { kind: 'drop', links, lossRatio: 0.3 },
    { kind: 'kill', node: 'n1,n2' },
    { kind: 'clock', node: 'n1', offsetMs: -3_600_000 },
    { kind: 'disk', node: 'n1', delayMs: 10, full: true },
    { kind: 'corrupt', node: 'w1', files: '/a/**/.b*', mode: 'truncate', seed: 0 },
    { kind: 'power-loss', node: 'all' },
    { kind: 'power-loss', node: 'n1', seed: 0 },
  ])('accepts %j unchanged', (fault) => {
    expect(parseFault(JSON.parse(JSON.stringify(fault)))).toEqual(fault);
  });

  it("drops fields that do not belong to the fault's kind", () => {
    expect(parseFault({ kind: 'kill', node: 'n1', links })).toEqual({ kind: 'kill', node: 'n1' });
  });

  it.each([
    ['kill', 'must be an object, but got "kill"'],
    [{}, /"kind" must be one of .*, but got nothing/],
    [{ kind: 'fire' }, /"kind" must be one of .*, but got "fire"/],
    [{ kind: 'kill' }, /"node" must be a node name.*, but got nothing/],
    [{ kind: 'kill', node: 'n1,' }, 'several separated by commas'],
    [
      { kind: 'clock', node: 'n1' },
      /"offsetMs" must be a number from -\d+ to \d+, but got nothing/,
    ],
    [{ kind: 'clock', node: 'n1', offsetMs: 0 }, 'clock needs "offsetMs"'],
    [{ kind: 'disk', node: 'n1', full: false }, 'disk needs "delayMs"'],
    [{ kind: 'disk', node: 'n1', full: 'yes' }, '"full" must be true or false'],
    [{ kind: 'disk', node: 'n1', full: true, error: true }, 'but not both'],
    [{ kind: 'corrupt', node: 'w1', mode: 'zero' }, '"mode" must be flip or truncate'],
    [{ kind: 'corrupt', node: 'w1', files: ['/a'] }, '"files" must be a string'],
    [{ kind: 'corrupt', node: 'w1', files: '*.log' }, '"files" must be an absolute'],
    [{ kind: 'corrupt', node: 'w1', files: '/a/../b' }, '"files" must be an absolute'],
    [{ kind: 'power-loss', node: 'n1', seed: 0.5 }, '"seed" must be a whole number'],
    [{ kind: 'cut', links: [] }, /"links" must be .*, but got \[\]/],
    [{ kind: 'cut', links: [{ from: 'n1' }] }, '"links[0].to" must be a node name'],
    [{ kind: 'cut', links: [{ from: 'client', to: 'client' }] }, 'a link with two different ends'],
    [
      { kind: 'slow', links, delayMs: -1, jitterMs: 0 },
      '"delayMs" must be a number of 0 or more, but got -1',
    ],
    [{ kind: 'slow', links, delayMs: '80', jitterMs: 0 }, /"delayMs" must be .*, but got "80"/],
    [
      { kind: 'drop', links, lossRatio: 30 },
      '"lossRatio" must be a number from 0 to 1, but got 30',
    ],
  ])('rejects %j and names the invalid field', (fault, message) => {
    expect(() => parseFault(fault)).toThrow(message);
  });
});
