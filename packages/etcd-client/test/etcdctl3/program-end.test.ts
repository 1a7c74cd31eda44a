import { expect, it } from 'vitest';
import { endText, startFailure } from '../../src/etcdctl3/program-end.js';

it("formats a program's exit status as Go does", () => {
  expect([7, -9, -15, -40].map(endText)).toEqual([
    'exit status 7',
    'signal: killed',
    'signal: terminated',
    'signal: signal 40',
  ]);
});

it('formats a failure to start a program as Go does', () => {
  const errorWithCode = (code: string): Error => Object.assign(new Error('it failed'), { code });

  expect(startFailure('x', errorWithCode('ENOENT'))).toBe(
    'exec: "x": executable file not found in $PATH',
  );
  expect(startFailure('./x', errorWithCode('ENOENT'))).toBe(
    'fork/exec ./x: no such file or directory',
  );
  expect(startFailure('./x', errorWithCode('EACCES'))).toBe('fork/exec ./x: permission denied');
  expect(startFailure('x', errorWithCode('E2BIG'))).toBe('fork/exec x: it failed');
});
