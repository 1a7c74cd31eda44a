import { expect, it } from 'vitest';
import { formatExitStatus, formatExecError } from '../../../src/etcdctl3/go-format/program-exit.js';

it("formats a program's exit status as Go does", () => {
  expect([7, -9, -15, -40].map(formatExitStatus)).toEqual([
    'exit status 7',
    'signal: killed',
    'signal: terminated',
    'signal: signal 40',
  ]);
});

it('formats a failure to start a program as Go does', () => {
  const errorWithCode = (code: string): Error => Object.assign(new Error('it failed'), { code });

  expect(formatExecError('x', errorWithCode('ENOENT'))).toBe(
    'exec: "x": executable file not found in $PATH',
  );
  expect(formatExecError('./x', errorWithCode('ENOENT'))).toBe(
    'fork/exec ./x: no such file or directory',
  );
  expect(formatExecError('./x', errorWithCode('EACCES'))).toBe('fork/exec ./x: permission denied');
  expect(formatExecError('x', errorWithCode('E2BIG'))).toBe('fork/exec x: it failed');
});
