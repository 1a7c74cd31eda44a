// Tests of `CodedError` and of the helpers that describe thrown values.
import { expect, it } from 'vitest';
import { CodedError, errorMessage, systemErrorCode } from '../../src/errors/errors.js';

class FileError extends CodedError<'E_FILE_GONE'> {}

it('gives a coded error its code, details, cause and class name', () => {
  const cause = new Error('ENOENT');

  const error = new FileError('E_FILE_GONE', 'no file', { cause, details: { path: '/a' } });

  expect(error).toMatchObject({ name: 'FileError', code: 'E_FILE_GONE', details: { path: '/a' } });
  expect(error.cause).toBe(cause);
  expect(error).toBeInstanceOf(Error);
});

it('omits the cause property when no cause is given', () => {
  expect(Object.hasOwn(new FileError('E_FILE_GONE', 'x'), 'cause')).toBe(false);
});

it('returns the code of a system error only if it is a string', () => {
  const connectionRefused = Object.assign(new Error('x'), { code: 'ECONNREFUSED' });
  const numericCodeError = Object.assign(new Error('x'), { code: 7 });

  const codes = [
    connectionRefused,
    numericCodeError,
    new Error('x'),
    'ECONNREFUSED',
    undefined,
  ].map(systemErrorCode);

  expect(codes).toEqual(['ECONNREFUSED', undefined, undefined, undefined, undefined]);
});

it('lists the inner errors of a dial that failed on several addresses', () => {
  const dialErrors = [
    new Error('connect ECONNREFUSED ::1:1'),
    new Error('connect ECONNREFUSED 127.0.0.1:1'),
  ];

  const message = errorMessage(new AggregateError(dialErrors));

  expect(message).toBe('connect ECONNREFUSED ::1:1, connect ECONNREFUSED 127.0.0.1:1');
});

it('returns a non-empty message for any thrown value', () => {
  const messages = [new TypeError(), new Error('why'), 'text', 7, undefined].map(errorMessage);

  expect(messages).toEqual(['TypeError', 'why', 'text', '7', 'undefined']);
});
