// Which commands the adapter for Maven takes, and how it reads Surefire's patterns.
import { expect, it } from 'vitest';
import type { Execution } from '../../src/runners/maven/build.js';
import { selectionOf } from '../../src/runners/maven/patterns.js';
import { mavenRunner } from '../../src/runners/maven/runner.js';
import { TestListingError } from '../../src/runners/runner.js';

it.each([
  ['mvn test', true],
  ['./mvnw -q -pl store -P etcd -D a=b clean test -Dtest=Lock*', true],
  ['mvn verify', false],
  ['mvn test exec:java', false],
  ['mvn -pl test compile', false],
  ['gradle test', false],
])('%s is recognized: %s', (command, expected) => {
  expect(mavenRunner.recognizes(command.split(' '), { cwd: '.', env: {} })).toBe(expected);
});

const executionWith = (patterns: Partial<Execution>): Execution => ({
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
])('%j selects %s', (patterns, expected) => {
  const selected = ['p.ATest#put', 'p.ATest#get', 'p.q.TestB#put', 'p.CIT#put'].filter((id) => {
    const [name = '', method = ''] = id.split('#');
    const selection = selectionOf(executionWith(patterns), name, name);
    return selection.hasClass() && selection.hasMethod(method);
  });

  expect(selected.join(' ')).toBe(expected);
});

it('refuses a regular expression', () => {
  expect(() => selectionOf(executionWith({ test: ['%regex[.*]'] }), 'A', 'A')).toThrow(
    TestListingError,
  );
});
