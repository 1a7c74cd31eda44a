// Turns a value that a test threw into a `failed` event.
'use strict';
const { inspect } = require('util');
const { emit } = require('./events.cjs');

/** @import { FailedEvent } from '../../src/runners/javascript/events.js' */

/** @typedef {Pick<FailedEvent, 'kind' | 'phase'>} FailureDetails */

const errorsMax = 10;

/**
 * A failed check overrides `details.kind`. For example, a check that fails in a callback reaches the
 * runner as an uncaught exception, but is still an assertion.
 *
 * @param {unknown} error @param {FailureDetails} details
 */
function emitFailure(error, { kind, phase }) {
  const errors = collectCauses(error);
  emit({
    type: 'failed',
    kind: isFailedCheck(error) ? 'assertion' : kind,
    message: errors.map(formatMessage).join('\ncaused by: '),
    stack: errors.map((cause) => readString(cause, 'stack')).join('\n'),
    phase,
  });
}

/** @param {unknown} error */
function isFailedCheck(error) {
  return /Assert/.test(readString(error, 'name')) || Boolean(readField(error, 'matcherResult'));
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
 * Returns an empty string if the property is not a string.
 *
 * @param {unknown} value @param {string} name
 */
function readString(value, name) {
  const field = readField(value, name);
  return typeof field === 'string' ? field : '';
}

module.exports = { emitFailure, readField, readString };
