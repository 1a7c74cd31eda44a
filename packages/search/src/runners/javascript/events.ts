// How a plugin inside a runner talks to Corral: it gets its request in a variable, and appends events to a side file.
// Each event is written at once, so that the file is usable after the process has died.
import { randomUUID } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { readOutput, rethrowIfTooLarge } from '../files.js';
import type { TestFailure, RunnerContext } from '../runner.js';

export type Listed = {
  readonly type: 'test';
  /** Absolute. */
  readonly file: string;
  /** The suites around it, then its own title, numbered where it repeats. Empty if the unit is the file. */
  readonly titles: readonly string[];
  readonly project?: string;
};

export type Failed = {
  readonly type: 'failed';
  readonly kind: TestFailure['kind'];
  readonly message: string;
  /** Those of the error and of its causes. */
  readonly stack: string;
  readonly phase?: TestFailure['phase'];
};

export type Event =
  | Listed
  | Failed
  | {
      readonly type: 'runner';
      readonly major: number;
      readonly modes?: readonly string[];
      readonly reporters?: readonly string[];
    }
  | { readonly type: 'running'; readonly phase?: TestFailure['phase'] }
  | { readonly type: 'passed' | 'skipped' | 'retried' | 'ended' };

export type Channel = {
  readonly env: Readonly<Record<string, string>>;
  events(): readonly Event[];
};

/** For one process. Without a `selected` test the plugin lists. */
export function openChannel(bench: RunnerContext, selected?: Listed, more: object = {}): Channel {
  const path = join(bench.scratch, `events-${randomUUID()}.jsonl`);
  return {
    env: { CORRAL_TEST_REQUEST: JSON.stringify({ path, selected, ...more }) },
    events: () => readEvents(path),
  };
}

/** Returns the path. The source is CommonJS, and can use what the prelude defines. */
export function writePlugin(bench: RunnerContext, name: string, source: string): string {
  const path = join(bench.scratch, `corral-${name}.cjs`);
  writeFileSync(path, `${prelude}\n${source}`);
  return path;
}

function readEvents(path: string): readonly Event[] {
  try {
    // What follows the last newline was cut off by the death of the process.
    const lines = readOutput(path).split('\n').slice(0, -1);
    return lines.map((line) => JSON.parse(line) as Event);
  } catch (error) {
    rethrowIfTooLarge(error);
    return [];
  }
}

// Functions are taken early, since tests replace them with stubs.
const prelude = String.raw`'use strict';
const { appendFileSync } = require('fs');
const exit = process.exit.bind(process);
const directory = process.cwd();
const request = JSON.parse(process.env.CORRAL_TEST_REQUEST || '{}');
const selected = request.selected;

function emit(type, fields) {
  appendFileSync(request.path, JSON.stringify(Object.assign({ type }, fields)) + '\n');
}

function withCauses(error, all = []) {
  if (all.includes(error) || all.length >= 10) return all;
  all.push(error);
  if (Object(error) !== error) return all;
  if (Array.isArray(error.errors)) error.errors.forEach((one) => withCauses(one, all));
  if (error.cause !== undefined && error.cause !== null) withCauses(error.cause, all);
  return all;
}

function messageOf(error) {
  if (typeof error === 'string') return error;
  if (!error || typeof error.message !== 'string') return require('util').inspect(error);
  return error.message || String(error.code || error.name);
}

// A check that fails in a callback reaches the runner as an uncaught exception, and is still an assertion.
function emitFailure(error, kind, phase) {
  const all = withCauses(error);
  const isAssertion = Boolean(error) && (/Assert/.test(error.name) || Boolean(error.matcherResult));
  emit('failed', {
    kind: isAssertion ? 'assertion' : kind,
    message: all.map(messageOf).join('\ncaused by: '),
    stack: all.map((one) => (one && one.stack) || '').join('\n'),
    phase,
  });
}

// Returns a function that makes titles fit for an id: one line each, no absolute path, and a number for repeats.
function numbering() {
  const taken = new Set();
  return (scope, titles) => {
    const plain = titles.map((title) =>
      String(title).split(directory.replace(/^\/$/, '\0') + '/').join('').replace(/[\0-\x1f]+/g, ' '),
    );
    const own = plain.pop();
    for (let count = 1; ; count++) {
      const numbered = plain.concat(count === 1 ? own : own + ' #' + count);
      const key = [scope].concat(numbered).join(' > ');
      if (taken.has(key)) continue;
      taken.add(key);
      return numbered;
    }
  };
}

function isSelected(file, titles) {
  return file === selected.file && JSON.stringify(titles) === JSON.stringify(selected.titles);
}
`;
