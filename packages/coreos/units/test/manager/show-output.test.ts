import { expect, it } from 'vitest';
import { parseShowOutput, parseUnitProperties } from '../../src/manager/show-output.js';

it('separates units at empty lines', () => {
  const units = parseShowOutput('Id=a.service\nJob=\n\n\nId=b.service\n\n');

  expect(units.map(({ text }) => text)).toEqual(['Id=a.service\nJob=', 'Id=b.service']);
});

it('distinguishes an empty property from a missing property', () => {
  const unit = parseUnitProperties('Job=\nEnvironment=Id=1\n');

  expect([unit.get('Job'), unit.get('Id')]).toEqual(['', undefined]);
});

it('keeps every value of a repeated property', () => {
  const unit = parseUnitProperties('ExecStartPre=a\nExecStart=b --port=1\nExecStart=c');

  expect(unit.get('ExecStart')).toBe('b --port=1');
  expect(unit.getAll('ExecStart')).toEqual(['b --port=1', 'c']);
});
