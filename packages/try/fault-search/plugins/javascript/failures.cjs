// Turns a value that a test threw into a `failed` event.
'use strict';
const { inspect } = require('util');
const { emit } = require('./events.cjs');

/** @import { FailedEvent } from '../../src/runners/javascript/events.js' */

/** @typedef {Pick<FailedEvent, 'kind' | 'phase' | 'at'>} FailureDetails */

const errorsMax = 10;

/** Messages of assertions that failed only because the code under test threw or rejected. */
const wrappedErrorPatterns = [
  // `ifError`, `doesNotThrow` and `doesNotReject` of node:assert
  /^(ifError got|Got) unwanted (exception|rejection)/,
  // `.resolves` of vitest and of jest
  /promise rejected ("[^]*" )?instead of resolv/,
  // `.not.toThrow()` of vitest and `.not.throw()` of chai
  / to not throw an error but /,
  // `.not.toThrow()` of jest
  /^expect\(received\)\.not\.toThrow\w*\(\)/,
  // chai-as-promised
  /expected promise (to be fulfilled|not to be rejected) but it was rejected/,
];

/**
 * Emits a `failed` event for the error. If the error comes from an assertion, `details.kind` is
 * ignored. For example, an assertion that fails in a callback reaches the runner as an uncaught
 * exception, but must not be reported as a crash.
 *
 * @param {unknown} error @param {FailureDetails} details
 */
function emitFailure(error, details) {
  if (!isFailedCheck(error)) emitFailedEvent(error, details);
  else if (!wrapsError(error)) emitFailedEvent(error, { ...details, kind: 'assertion' });
  else {
    // Report the error that the assertion wraps. If that error object is unavailable, report the
    // assertion's message. jest keeps only the text of a wrapped error, and so does vitest for
    // node:assert.
    const wrappedError = [readField(error, 'cause'), readField(error, 'actual')].find((value) =>
      readString(value, 'stack'),
    );
    const checkStack = readString(error, 'stack');
    emitFailedEvent(wrappedError || formatMessage(error), {
      ...details,
      kind: 'error',
      checkStack,
    });
  }
}

/** @param {unknown} error @param {FailureDetails & Pick<FailedEvent, 'checkStack'>} details */
function emitFailedEvent(error, details) {
  const errors = collectCauses(error);
  emit({
    ...details,
    type: 'failed',
    message: errors.map(formatMessage).join('\ncaused by: '),
    stacks: errors.map((cause) => readString(cause, 'stack')),
  });
}

/** @param {unknown} error */
function isFailedCheck(error) {
  // vitest serializes errors, which turns `constructor` into a string that contains the class name.
  const errorClass = readField(error, 'constructor');
  const className = typeof errorClass === 'string' ? errorClass : readString(errorClass, 'name');
  return (
    /^Assert(ion)?Error\b/.test(readString(error, 'name')) ||
    /\bJest(Assertion|Extend)Error\b/.test(className) ||
    Boolean(readField(error, 'matcherResult')) ||
    // vitest throws a plain Error for snapshots and for `expect.assertions`.
    Boolean(readField(error, 'diffOptions')) ||
    /^expected (any )?number of assertion/.test(readString(error, 'message'))
  );
}

/** @param {unknown} failedCheck */
function wrapsError(failedCheck) {
  const message = readString(failedCheck, 'message').replace(/\u001b\[[\d;]*m/g, '');
  return wrappedErrorPatterns.some((pattern) => pattern.test(message));
}

/**
 * Returns the error, followed by its causes and the members of any AggregateError.
 *
 * @param {unknown} error @param {unknown[]} errors
 */
function collectCauses(error, errors = []) {
  if (errors.includes(error) || errors.length >= errorsMax) return errors;
  errors.push(error);
  const members = readField(error, 'errors');
  if (Array.isArray(members)) members.forEach((member) => collectCauses(member, errors));
  const cause = readField(error, 'cause');
  if (cause !== undefined && cause !== null) collectCauses(cause, errors);
  return errors;
}

/** @param {unknown} error */
function formatMessage(error) {
  if (typeof error === 'string') return error;
  const message = readField(error, 'message');
  if (typeof message !== 'string') return inspect(error);
  const name = readString(error, 'name');
  // Keep the name in the message, because Corral's `crashed` rule looks for it to recognize
  // programming errors.
  if (name === 'TypeError' || name === 'ReferenceError') return `${name}: ${message}`;
  return message || String(readField(error, 'code') || readField(error, 'name'));
}

/**
 * Reads a property of a thrown value, which need not be an object.
 *
 * @param {unknown} value @param {string} name
 * @returns {unknown}
 */
function readField(value, name) {
  return Object(value)[name];
}

/**
 * Reads a string property of a thrown value. Returns '' if the property is not a string.
 *
 * @param {unknown} value @param {string} name
 */
function readString(value, name) {
  const field = readField(value, name);
  return typeof field === 'string' ? field : '';
}

module.exports = { emitFailure, readField, readString };
