// Tests the Maven runner's parsing of commands, Surefire patterns and stack traces.
import { expect, it } from 'vitest';
import type { Execution } from '../../src/runners/maven/build.js';
import { selectTests } from '../../src/runners/maven/patterns.js';
import { toMavenResult } from '../../src/runners/maven/result.js';
import { mavenRunner } from '../../src/runners/maven/runner.js';
import { TestListingError } from '../../src/runners/runner.js';

it.each([
  ['mvn test', true],
  ['./mvnw -q -pl store -P etcd -D a=b clean test -Dtest=Lock*', true],
  ['mvn verify', false],
  ['mvn test exec:java', false],
  ['mvn -pl test compile', false],
  ['gradle test', false],
])('decides whether `%s` is a supported Maven test command (expected: %s)', (command, expected) => {
  expect(mavenRunner.recognizes(command.split(' '), { cwd: '.', env: {} })).toBe(expected);
});

const createExecution = (patterns: Partial<Execution>): Execution => ({
  id: 'default-test',
  module: 'm',
  testClassesDirectory: '',
  testSourceDirectory: '',
  reportsDirectory: '',
  test: [],
  includes: [],
  excludes: [],
  hasGroups: false,
  ...patterns,
});

it.each<[Partial<Execution>, string]>([
  [{}, 'p.ATest#put p.ATest#get p.q.TestB#put'],
  [{ includes: ['**/*IT.java'] }, 'p.CIT#put'],
  [{ excludes: ['**/q/**'] }, 'p.ATest#put p.ATest#get'],
  [{ test: ['?IT', 'p.ATest#g*+other'], excludes: ['CIT'] }, 'p.ATest#get p.CIT#put'],
  [{ test: ['#put', '!p/q/*'] }, 'p.ATest#put p.CIT#put'],
  [{ test: ['!ATest#put'] }, 'p.ATest#get p.q.TestB#put p.CIT#put'],
])('applies the Surefire patterns %j, which select %s', (patterns, expected) => {
  const selected = ['p.ATest#put', 'p.ATest#get', 'p.q.TestB#put', 'p.CIT#put'].filter((id) => {
    const [name = '', method = ''] = id.split('#');
    const selection = selectTests(createExecution(patterns), name, name);
    return selection.hasClass() && selection.hasMethod(method);
  });

  expect(selected.join(' ')).toBe(expected);
});

it.each([
  ['test', ['java.base/java.util.ArrayList.get', 'ATest.reads']],
  ['application', ['java.base/java.util.ArrayList.get', 'Store.get', 'ATest.reads']],
  ['application', ['ATest.reads', 'Caused by: java.io.IOException', 'Store.get']],
])('blames the %s for an exception with the stack frames %j', (origin, frames) => {
  const lines = frames.map((name) => (name.includes(' ') ? name : `\tat ${name}(A.java:1)`));
  const problem = { isAssertion: false, type: 'E', trace: ['E', ...lines].join('\n') };
  const testClass = { name: 'ATest', annotations: [], isAbstract: false, parents: [], methods: [] };

  const { failure } = toMavenResult(
    [{ className: 'ATest', method: 'reads', isSkipped: false, isRetried: false, problem }],
    { code: 1, lines: [] },
    {
      className: 'ATest',
      classes: new Map([['ATest', testClass]]),
      testSourceDirectory: '',
      cwd: '',
    },
  );

  expect(failure).toMatchObject({ kind: 'error', origin });
});

it('throws when a Surefire test pattern is a regular expression', () => {
  expect(() => selectTests(createExecution({ test: ['%regex[.*]'] }), 'A', 'A')).toThrow(
    TestListingError,
  );
});
