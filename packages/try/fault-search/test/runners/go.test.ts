// Tests which commands the Go runner recognizes, and how it parses their filters.
import { expect, it } from 'vitest';
import { parseFilter } from '../../src/runners/go/filter.js';
import { goRunner } from '../../src/runners/go-commands/go-test.js';
import { TestListingError } from '../../src/runners/runner.js';
import { createRunnerContext } from './runner-context.js';

it.each([
  ['go test', true],
  ['/usr/local/go/bin/go test -race -count=1 ./...', true],
  ['go -C dir test . -args -c', true],
  ['go run .', false],
  ['go test -c', false],
  ['go test -bench=. ./...', false],
  ['go test -fuzz Fuzz', false],
  ['go test -exec sudo', false],
  ['./py.test', false],
  ['./missing.test', false],
])('decides whether `%s` is a supported Go test command (expected: %s)', (command, expected) => {
  const context = createRunnerContext({ 'py.test': '#!/usr/bin/python3\n' });

  expect(goRunner.recognizes(command.split(' '), context)).toBe(expected);
});

it.each([
  ['', '', 'TestA TestB'],
  ['A/x|B/y', '', 'TestA TestB'],
  ['Test(A|C)/x', '', 'TestA'],
  ['\\ATest[/B]\\z', '', 'TestB'],
  ['', 'A', 'TestB'],
  ['', 'A/x', 'TestA TestB'],
])('applies the filters -run %j and -skip %j, which select %s', (run, skip, expected) => {
  const filter = parseFilter({ run, skip });

  expect(['TestA', 'TestB'].filter((name) => filter.selects(name)).join(' ')).toBe(expected);
});

it('builds a -run pattern for one subtest that still filters the subtests nested inside it', () => {
  expect(parseFilter({ run: 'A/b/c|B/d/e', skip: '' }).patternFor('TestA/b')).toBe('^TestA$/^b$/c');
});

it.each(['[[:upper:]]', '\\pL', '('])(
  'throws for the unsupported or invalid -run pattern %s',
  (run) => {
    expect(() => parseFilter({ run, skip: '' })).toThrow(TestListingError);
  },
);
