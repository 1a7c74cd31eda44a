// Tests corral-try.json, the file that lists known failures to ignore, in both of its format
// versions.
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { readAccepted, writeAccepted } from '../../src/findings/accepted.js';
import { isAccepted } from '../../src/findings/accepted-entries.js';
import type { ClassifiedOutcome } from '../../src/classifier/outcome.js';
import { createFindings, createOutcome, parseRun } from '../support/runs.js';

function createFile(content?: string | Buffer): string {
  const directory = mkdtempSync(join(tmpdir(), 'corral-try-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const file = join(directory, 'corral-try.json');
  if (content !== undefined) writeFileSync(file, content);
  return file;
}

/** Creates a failed outcome. Omit `test` if the whole command was run instead of a single test. */
function createFailure(requests: string, failedTests: string, test?: string): ClassifiedOutcome {
  const output = failedTests
    .split(' ')
    .map((name) => ({ at: 0, text: `--- FAIL: ${name} (0.1s)` }));
  return createOutcome(parseRun(requests, { output, test }));
}

function isAcceptedBy(file: string, outcome: ClassifiedOutcome): boolean {
  return isAccepted(readAccepted(file), outcome);
}

it('recognizes an accepted failure by its test, fault kind and request, ignoring numbers in the key', () => {
  const file = createFile();
  const result = createFindings([createFailure('Put q/0 !answer-lost', 'TestQ', 'shop.TestQ')]);

  writeAccepted(file, readAccepted(file), result);

  expect(JSON.parse(readFileSync(file, 'utf8'))).toEqual({
    version: 2,
    faults: [{ test: 'shop.TestQ', request: 'Put q/*', fault: 'answer-lost' }],
  });
  expect(isAcceptedBy(file, createFailure('Put q/7 !answer-lost', 'TestQ', 'shop.TestQ'))).toBe(
    true,
  );
  expect(isAcceptedBy(file, createFailure('Put q/0 !refused', 'TestQ', 'shop.TestQ'))).toBe(false);
  expect(isAcceptedBy(file, createFailure('Put q/0 !answer-lost', 'TestR', 'shop.TestR'))).toBe(
    false,
  );
  expect(isAcceptedBy(file, createFailure('Put r/0 !answer-lost', 'TestQ', 'shop.TestQ'))).toBe(
    false,
  );
});

it.each([
  ['Put q/0 !refused', 'TestQ', true],
  ['Put q/0 !refused', 'TestQ TestQ/empty', true],
  ['Put q/0 !refused', 'TestQ TestR', false],
  ['Put q/0 !refused', 'Test', false],
  ['Put q/0 !answer-lost', 'TestQ', false],
])(
  'matches a run of the whole suite against an accepted failure of TestQ (fault: "%s", failed tests: %s, accepted: %s)',
  (requests, failedTests, expected) => {
    const faults = [{ test: 'shop.TestQ', request: 'Put q/*', fault: 'refused' }];
    const file = createFile(JSON.stringify({ version: 2, faults }));

    expect(isAcceptedBy(file, createFailure(requests, failedTests))).toBe(expected);
  },
);

describe('a corral-try.json file in the old format (version 1)', () => {
  const accepted = ['Put a#3=no-leader', 'TestP, TestQ: write Put q/*'];
  const text = JSON.stringify({ version: 1, accepted });

  it.each<[string, ClassifiedOutcome, boolean]>([
    ['the same fault', createFailure('Put a\nPut a\nPut a !no-leader', 'TestA'), true],
    [
      'the fault kind unavailable, which version 1 called no-leader',
      createFailure('Put a\nPut a\nPut a !unavailable', 'TestA'),
      true,
    ],
    [
      'a different occurrence of the request in a run of the whole suite',
      createFailure('Put a !no-leader', 'TestA'),
      false,
    ],
    [
      'an earlier occurrence of the request in a run of a single test',
      createFailure('Put a !no-leader', 'TestA', 'TestA'),
      true,
    ],
    [
      'a different fault kind in a run of a single test',
      createFailure('Put a !refused', 'TestA', 'TestA'),
      false,
    ],
    [
      'any fault kind in a test that the entry names',
      createFailure('Put q/4 !refused', 'TestQ', 'shop.TestQ'),
      true,
    ],
    ['another test', createFailure('Put q/4 !refused', 'TestR', 'shop.TestR'), false],
  ])('determines whether a failure is already known, given %s', (_, outcome, expected) =>
    expect(isAcceptedBy(createFile(text), outcome)).toBe(expected),
  );

  it('lets an entry that names specific tests override a general entry for the same request', () => {
    const both = JSON.stringify({ version: 1, accepted: ['Put q/0#7=refused', ...accepted] });

    expect(
      isAcceptedBy(createFile(both), createFailure('Put q/0 !refused', 'TestR', 'shop.TestR')),
    ).toBe(false);
  });

  it('keeps its old entries when new ones are added', () => {
    const file = createFile(text);
    const result = createFindings([createFailure('Put b !refused', 'TestB')]);

    writeAccepted(file, readAccepted(file), result);

    expect(JSON.parse(readFileSync(file, 'utf8'))).toMatchObject({ version: 2, accepted });
    expect(isAcceptedBy(file, createFailure('Put q/4 !refused', 'TestQ', 'shop.TestQ'))).toBe(true);
    expect(isAcceptedBy(file, createFailure('Put b !refused', 'TestB'))).toBe(true);
  });

  it('can be read when it is encoded as UTF-16', () => {
    const file = createFile(Buffer.from(`\ufeff${text}`, 'utf16le'));

    expect([...readAccepted(file)]).toEqual(accepted);
  });
});

it.each([
  ['<<<<<<< HEAD', 'JSON'],
  ['null', 'the top level must be an object'],
  ['{}', '"version" must be 1 or 2'],
  ['{"version":1,"accepted":3}', '"accepted" must be a list'],
  ['{"version":2,"faults":[{"test":"a"}]}', '"faults[0].request" must be a string'],
  ['{"version":3}', 'needs a newer Corral'],
])('rejects a file that contains %s, and suggests how to fix it', (text, reason) => {
  const file = createFile(text);

  expect(() => readAccepted(file)).toThrow(
    expect.objectContaining({
      message: expect.stringContaining(reason) as string,
      remedies: [expect.stringContaining('correct the file'), expect.stringContaining('removed')],
    }),
  );
});
