// corral-try.json: what its entries accept, of both versions.
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { readAccepted, writeAccepted } from '../src/findings/accepted.js';
import { findingsOf } from '../src/findings/findings.js';
import type { Outcome } from '../src/runs/examine.js';
import { brokenBy, runOf } from './support/runs.js';

function fileWith(content?: string | Buffer): string {
  const directory = mkdtempSync(join(tmpdir(), 'corral-try-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const file = join(directory, 'corral-try.json');
  if (content !== undefined) writeFileSync(file, content);
  return file;
}

/** `test` is undefined for a run of the whole command. */
function failing(requests: string, failed: string, test?: string): Outcome {
  const output = [{ at: 0, text: `--- FAIL: ${failed} (0.1s)` }];
  return brokenBy(runOf(requests, { output, test }));
}

function accepts(file: string, outcome: Outcome): boolean {
  return findingsOf([outcome], [], readAccepted(file)).findings[0]!.isAccepted;
}

it('accepts that fault in that test, at a request with other numbers too, and nothing else', () => {
  const file = fileWith();
  const found = findingsOf([failing('Put q/0 !answer-lost', 'TestQ', 'shop.TestQ')], [], new Set());

  writeAccepted(file, readAccepted(file), found);

  expect(JSON.parse(readFileSync(file, 'utf8'))).toEqual({
    version: 2,
    faults: [{ test: 'shop.TestQ', request: 'Put q/*', fault: 'answer-lost' }],
  });
  expect(accepts(file, failing('Put q/7 !answer-lost', 'TestQ', 'shop.TestQ'))).toBe(true);
  expect(accepts(file, failing('Put q/0 !refused', 'TestQ', 'shop.TestQ'))).toBe(false);
  expect(accepts(file, failing('Put q/0 !answer-lost', 'TestR', 'shop.TestR'))).toBe(false);
  expect(accepts(file, failing('Put r/0 !answer-lost', 'TestQ', 'shop.TestQ'))).toBe(false);
});

describe('a file of version 1', () => {
  const accepted = ['Put a#3=no-leader', 'TestP, TestQ: write Put q/*'];
  const text = JSON.stringify({ version: 1, accepted });

  it.each<[string, Outcome, boolean]>([
    ['its fault', failing('Put a\nPut a\nPut a !no-leader', 'TestA'), true],
    ['the fault that no-leader was', failing('Put a\nPut a\nPut a !unavailable', 'TestA'), true],
    ['another count in the whole command', failing('Put a !no-leader', 'TestA'), false],
    ['that request as one test counts it', failing('Put a !no-leader', 'TestA', 'TestA'), true],
    ['another kind there', failing('Put a !refused', 'TestA', 'TestA'), false],
    ['any kind in one of its tests', failing('Put q/4 !refused', 'TestQ', 'shop.TestQ'), true],
    ['another test', failing('Put q/4 !refused', 'TestR', 'shop.TestR'), false],
  ])('%s: %$', (_, outcome, is) => expect(accepts(fileWith(text), outcome)).toBe(is));

  it('does not accept in another test what it has accepted in one', () => {
    const both = JSON.stringify({ version: 1, accepted: ['Put q/0#7=refused', ...accepted] });

    expect(accepts(fileWith(both), failing('Put q/0 !refused', 'TestR', 'shop.TestR'))).toBe(false);
  });

  it('keeps its entries when more is accepted', () => {
    const file = fileWith(text);
    const found = findingsOf([failing('Put b !refused', 'TestB')], [], new Set());

    writeAccepted(file, readAccepted(file), found);

    expect(JSON.parse(readFileSync(file, 'utf8'))).toMatchObject({ version: 2, accepted });
    expect(accepts(file, failing('Put q/4 !refused', 'TestQ', 'shop.TestQ'))).toBe(true);
    expect(accepts(file, failing('Put b !refused', 'TestB'))).toBe(true);
  });

  it('is read in UTF-16', () => {
    const file = fileWith(Buffer.from(`\ufeff${text}`, 'utf16le'));

    expect([...readAccepted(file)]).toEqual(accepted);
  });
});

it.each([
  ['<<<<<<< HEAD', 'JSON'],
  ['null', '"version" must be 1 or 2'],
  ['{"version":1,"accepted":3}', '"accepted" is not a list'],
  ['{"version":2,"faults":[{"test":"a"}]}', '"faults" is not a list'],
  ['{"version":3}', 'needs a newer Corral'],
])('refuses %s, and advises nothing that would fail in the same way', (text, why) => {
  const file = fileWith(text);

  expect(() => readAccepted(file)).toThrow(
    expect.objectContaining({
      message: expect.stringContaining(why) as string,
      remedies: [expect.stringContaining('correct the file'), expect.stringContaining('removed')],
    }),
  );
});
