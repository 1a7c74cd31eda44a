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
    { kind: 'clock', on: 'n1' },
  ])('accepts %j unchanged', (fault) => {
    expect(parseFault(JSON.parse(JSON.stringify(fault)))).toEqual(fault);
  });

  it("drops fields that do not belong to the fault's kind", () => {
    expect(parseFault({ kind: 'kill', node: 'n1', links })).toEqual({ kind: 'kill', node: 'n1' });
  });

  it.each([
    ['kill', /"kind" must be one of .*, but got nothing/],
    [{ kind: 'fire' }, /"kind" must be one of .*, but got "fire"/],
    [{ kind: 'kill' }, '"node" must be a node name, but got nothing'],
    [{ kind: 'cut', links: [] }, /"links" must be .*, but got \[\]/],
    [{ kind: 'cut', links: [{ from: 'n1' }] }, '"to" must be a node name'],
    [{ kind: 'cut', links: [{ from: 'client', to: 'client' }] }, 'links with two different ends'],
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
