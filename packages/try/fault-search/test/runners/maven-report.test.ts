// Tests how Surefire's XML reports are read.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { takeReports } from '../../src/runners/maven/report.js';
import type { TestCase } from '../../src/runners/maven/report.js';

function readReport(testCases: string): TestCase[] {
  const directory = mkdtempSync(join(tmpdir(), 'corral-surefire-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  writeFileSync(
    join(directory, 'TEST-A-run.xml'),
    `<?xml version="1.0"?>\n<testsuite>${testCases}`,
  );
  return takeReports(directory, 'run');
}

it('reads failures, skips and retries, and ignores markup in the output of tests', () => {
  const testCases = readReport(`
    <testcase name="put(String)[1]" classname="A(run)">
      <failure message="m" type="E">a &lt; <![CDATA[<b> &amp;]]></failure>
    </testcase>
    <testcase name="get" classname="A"><system-out><![CDATA[<error/><skipped/>]]></system-out></testcase>
    <testcase name="watch" classname="A"><skipped/></testcase>
    <testcase name="A" classname="A"><error message="a&#10;b" type="F"/><rerunError/></testcase>
  </testsuite>`);

  const passed = { className: 'A', isSkipped: false, isRetried: false };
  expect(testCases).toEqual([
    { ...passed, method: 'put', problem: { isAssertion: true, type: 'E', trace: 'a < <b> &amp;' } },
    { ...passed, method: 'get' },
    { ...passed, method: 'watch', isSkipped: true },
    { ...passed, isRetried: true, problem: { isAssertion: false, type: 'F', trace: 'a\nb' } },
  ]);
});

it('keeps the complete test cases of a truncated report with invalid entities', () => {
  const testCases = readReport(`
    <testcase name="put" classname="A"><error message="&amp#0; \u001b" type="E"/></testcase>
    <testcase name="get" classname="A"><failure type="E">`);

  expect(testCases).toMatchObject([{ method: 'put', problem: { trace: '&amp#0; \u001b' } }]);
});
