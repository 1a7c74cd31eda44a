import { describe, expect, it } from 'vitest';
import { isTemplate, splitUnitName, validateUnitName } from '../../src/model/unit-name.js';

describe('validateUnitName', () => {
  it.each([
    ['', 'unit name cannot be empty'],
    [`${'a'.repeat(249)}.service`, 'unit name exceeds maximum length (256)'],
    ['web', 'unit name must contain "."'],
    ['web.', 'unit name cannot end in "."'],
    ['web.foo', 'invalid unit type: "foo"'],
    ['data@1.mount', 'invalid unit type for template: "mount"'],
    ['my web.service', "invalid character ' ' in unit name"],
    ['a\nb.service', "invalid character '\\n' in unit name"],
    ['über.service', "invalid character 'ü' in unit name"],
    ['@1.service', 'unit name cannot start in "@"'],
  ])("rejects %j with fleet's message", (name, problem) => {
    expect(validateUnitName(name)).toBe(problem);
  });

  it.each([
    'web.service',
    'a.b.service',
    'web@.service',
    'web@1@2.timer',
    String.raw`srv-a\x2db.mount`,
    `${'a'.repeat(248)}.service`,
  ])('accepts %s', (name) => {
    expect(validateUnitName(name)).toBeUndefined();
  });
});

describe('splitUnitName', () => {
  it('takes everything from the first @ to the last dot as the instance', () => {
    expect(splitUnitName('web@a@1.b.service')).toEqual({
      full: 'web@a@1.b.service',
      stem: 'web@a@1.b',
      prefix: 'web',
      instance: 'a@1.b',
      template: 'web@.service',
    });
  });

  it('distinguishes templates, instances and other units', () => {
    const names = ['web@.service', 'web@1.service', 'web.service'];

    expect(names.map(isTemplate)).toEqual([true, false, false]);
    expect(names.map((name) => splitUnitName(name).template)).toEqual([
      'web@.service',
      'web@.service',
      undefined,
    ]);
  });
});
