// Tests which errors are reported with a stack trace.
import { readFileSync } from 'node:fs';
import { describe, expect, it, onTestFinished } from 'vitest';
import { CodedError } from '../../src/errors/errors.js';
import { errorFields, stackSuffix } from '../../src/errors/stacks.js';

function catchError(action: () => unknown): unknown {
  try {
    return action();
  } catch (error) {
    return error;
  }
}

function setSourceMaps(isEnabled: boolean): void {
  const wasEnabled = process.sourceMapsEnabled;
  process.setSourceMapsEnabled(isEnabled);
  onTestFinished(() => process.setSourceMapsEnabled(wasEnabled));
}

const missingFileError = catchError(() => readFileSync('/no/such/file'));

describe('errorFields', () => {
  it.each([
    ['a plain error', new Error('my bug')],
    ['a wrong argument to Node', catchError(() => Buffer.alloc(-1))],
    ['a violated invariant', Object.assign(new Error('commit went back'), { code: 'E_RAFT' })],
  ])('includes the stack of %s', (_name, error) => {
    expect(errorFields(error).stack).toContain('stacks.isolated.test.ts');
  });

  it('includes the stack of the cause of a wrapped error', () => {
    const cause = new TypeError('my bug');

    expect(errorFields(new Error('cannot start', { cause }))).toEqual({
      error: 'cannot start',
      stack: cause.stack,
    });
  });

  it.each([
    ['a coded error', new CodedError('E_FULL', 'the disk is full')],
    ['a system error', missingFileError],
    ['a wrapped system error', new Error('cannot read', { cause: missingFileError })],
    ['an invalid URL', catchError(() => new URL('no url'))],
    ['an abort', AbortSignal.abort().reason],
    ['a string', 'text'],
  ])('has only the message of %s', (_name, error) => {
    expect(Object.keys(errorFields(error))).toEqual(['error']);
  });
});

describe('stackSuffix', () => {
  const frames = /^\n {4}at .*stacks\.isolated\.test\.ts/;

  it('has the frames of a TypeError, but not of a plain error', () => {
    setSourceMaps(false);

    expect(stackSuffix(new TypeError('my bug'))).toMatch(frames);
    expect(stackSuffix(new Error('Too many arguments.'))).toBe('');
  });

  it('has the frames of a plain error if source maps are enabled', () => {
    setSourceMaps(true);

    expect(stackSuffix(new Error('my bug'))).toMatch(frames);
    expect(stackSuffix(missingFileError)).toBe('');
  });
});
