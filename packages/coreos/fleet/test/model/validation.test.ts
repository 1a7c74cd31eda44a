import { describe, expect, it } from 'vitest';
import { parseUnitText } from '../../src/model/unit-text.js';
import { validateUnit } from '../../src/model/validation.js';

const validate = (name: string, ...lines: readonly string[]): string | undefined =>
  validateUnit(name, parseUnitText(`[X-Fleet]\n${lines.join('\n')}\n`));

describe('validateUnit', () => {
  it.each([
    [['MachineID=a', 'MachineOf=b.service'], 'MachineID cannot be used with Peers'],
    [['MachineID=a', 'Global=true'], 'MachineID cannot be used with Global'],
    [['MachineID=a', 'Replaces=b.service'], 'MachineID cannot be used with Replaces'],
    [['Global=true', 'MachineOf=b.service'], 'Global cannot be used with Peers'],
    [['Global=true', 'Replaces=b.service'], 'Global cannot be used with Replaces'],
    [['Conflicts=c.service', 'Replaces=b.service'], 'Conflicts cannot be used with Replaces'],
    [
      ['MachineOf=b.service', 'Conflicts=*.service'],
      'unresolvable requirements: peer "b.service" matches conflict "*.service"',
    ],
    [
      ['MachineOf=b.service', 'Replaces=b*'],
      'unresolvable requirements: peer "b.service" matches replace "b*"',
    ],
    [['MachineMetadata=region'], '[X-Fleet] MachineMetadata= must be KEY=VALUE, but is "region"'],
  ])('rejects %j', (lines, message) => {
    expect(validate('a.service', ...lines)).toBe(message);
  });

  it('expands the instance specifier before it validates the requirements', () => {
    const lines = ['MachineOf=b@%i.service', 'Conflicts=b@2.service'];

    expect(validate('a@.service', ...lines)).toBeUndefined();
    expect(validate('a@1.service', ...lines)).toBeUndefined();
    expect(validate('a@2.service', ...lines)).toContain('peer "b@2.service"');
  });

  it('accepts MachineID with Conflicts, and Global with Conflicts or MachineMetadata', () => {
    expect(validate('a.service', 'MachineID=a', 'Conflicts=b.service')).toBeUndefined();
    expect(validate('a.service', 'Global=true', 'Conflicts=b.service')).toBeUndefined();
    expect(validate('a.service', 'Global=true', 'MachineMetadata=a=b')).toBeUndefined();
  });

  const serviceOptions = (name: string, value: string): Parameters<typeof validateUnit>[1] => [
    { section: 'Service', name, value },
    { section: 'Service', name: 'Type', value: 'simple' },
  ];

  it.each([
    [serviceOptions('ExecStart', '/bin/a \\'), '[Service] ExecStart= ends in a backslash'],
    [serviceOptions('ExecStart', `/bin/${'a'.repeat(2048)}`), 'line too long (max 2048 bytes)'],
    [serviceOptions('ExecStart', '/bin/a\nExecStartPre=/bin/b'), 'not allowed at that position'],
    [serviceOptions('#ExecStart', '/bin/a'), 'not allowed at that position'],
    [serviceOptions('ExecStart', '/bin/a\nb'), 'unexpected newline'],
  ])('rejects options that would not survive a round trip: %j', (options, message) => {
    expect(validateUnit('a.service', options)).toContain(message);
  });

  it('accepts whitespace around a value, and continued lines', () => {
    expect(
      validateUnit('a.service', serviceOptions('ExecStart', ' /bin/a \\\n  b ')),
    ).toBeUndefined();
  });
});
