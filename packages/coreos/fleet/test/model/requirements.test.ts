import { describe, expect, it } from 'vitest';
import { readRequirements, unknownRequirements } from '../../src/model/requirements.js';
import type { Requirements } from '../../src/model/requirements.js';
import { parseUnitText } from '../../src/model/unit-text.js';

const xFleetOptions = (...lines: readonly string[]): ReturnType<typeof parseUnitText> =>
  parseUnitText(`[Service]\nExecStart=/bin/true\n[X-Fleet]\n${lines.join('\n')}\n`);

const read = (name: string, ...lines: readonly string[]): Requirements =>
  readRequirements(name, xFleetOptions(...lines));

const patternTexts = (patterns: Requirements['conflicts']): readonly string[] =>
  patterns.map(({ text }) => text);

describe('readRequirements', () => {
  it("expands specifiers from the unit's name", () => {
    const requirements = read(
      'web@1.service',
      'MachineOf=%p-data@%i.service',
      'Conflicts=%p@*.service',
      'Conflicts=%N.timer',
      'MachineMetadata=unit=%n',
    );

    expect(requirements.peers).toEqual(['web-data@1.service']);
    expect(patternTexts(requirements.conflicts)).toEqual(['web@*.service', 'web@1.timer']);
    expect(requirements.metadata).toEqual(new Map([['unit', new Set(['web@1.service'])]]));
    expect(requirements.mistakes).toEqual([]);
  });

  it('leaves the instance specifier unexpanded in a template', () => {
    const requirements = read(
      'web@.service',
      'MachineOf=data@%i.service',
      'MachineMetadata=role=%i',
    );

    expect(requirements.peers).toEqual(['data@%i.service']);
    expect(requirements.metadata).toEqual(new Map([['role', new Set(['%i'])]]));
    expect(requirements.mistakes).toEqual([]);
  });

  it('merges MachineMetadata= values from quoted, unquoted and legacy lines', () => {
    const requirements = read(
      'web.service',
      'MachineMetadata="region=eu"  "disk=ssd"',
      'MachineMetadata=region=us east',
      'X-ConditionMachineMetadata="role=web"',
    );

    expect(requirements.metadata).toEqual(
      new Map([
        ['role', new Set(['web'])],
        ['region', new Set(['eu', 'us east'])],
        ['disk', new Set(['ssd'])],
      ]),
    );
  });

  it('splits unit names at spaces, and lists those from legacy options first', () => {
    const requirements = read(
      'web.service',
      'MachineOf=a.service b.service',
      'X-ConditionMachineOf=c.service',
      'Conflicts="x.service" "y*.service"',
      'X-Conflicts=z.service',
    );

    expect(requirements.peers).toEqual(['c.service', 'a.service', 'b.service']);
    expect(patternTexts(requirements.conflicts)).toEqual(['z.service', 'x.service', 'y*.service']);
  });

  it('takes the first MachineID= and the last Global=', () => {
    const requirements = read(
      'web.service',
      'X-ConditionMachineID=c',
      'MachineID=a',
      'MachineID=b',
      'Global=no',
      'Global=Yes',
    );

    expect(requirements).toMatchObject({ machineId: 'a', isGlobal: true });
  });

  it.each([
    [
      'MachineMetadata=a=b c=d',
      'must be KEY=VALUE, but is "a=b c=d". Put each pair on its own line',
    ],
    ['MachineMetadata=region', 'must be KEY=VALUE, but is "region"'],
    ['MachineMetadata=region=', 'must be KEY=VALUE, but is "region="'],
    ['MachineMetadata=', 'has no value'],
    ['MachineOf=web', 'has an invalid unit name: "web": unit name must contain "."'],
    ['Conflicts=web@[.service', 'has a malformed pattern: "web@[.service"'],
    ['Global=maybe', 'must be true or false, but is "maybe"'],
  ])('reports the mistake in %s', (line, mistake) => {
    expect(read('a.service', line).mistakes).toEqual([expect.stringContaining(mistake)]);
  });
});

describe('unknownRequirements', () => {
  it('lists each unknown option once', () => {
    const unknown = unknownRequirements(xFleetOptions('Foo=1', 'Foo=2', 'Global=true', 'Bar=3'));

    expect(unknown).toEqual(['Foo', 'Bar']);
  });
});
