// Tests that a client's error message survives its stack trace.
import { expect, it } from 'vitest';
import { summarizeError } from '../../src/service/error-summary.js';

const noise = 'connecting to the database\n'.repeat(100);

it.for([
  ['Java', `java.sql.SQLException: no table\n${'\tat a.B.c(B.java:1)\n'.repeat(200)}`],
  ['Node', `Error: no table\n    at f (a.js:1:1) {\n${'  hint: undefined,\n'.repeat(50)}}`],
  ['Go', `panic: no table\n\n${'main.f()\n\t/src/main.go:1 +0x1d\n'.repeat(50)}`],
  ['Python', `${'  File "a.py", line 1\n    f()\n'.repeat(200)}errors.UndefinedTable: no table`],
] as const)('keeps the message of %s on one short line', ([, trace]) => {
  const summary = summarizeError(noise + trace);

  expect(summary).toContain('no table');
  expect(summary).toMatch(/^.{1,900}$/);
});
