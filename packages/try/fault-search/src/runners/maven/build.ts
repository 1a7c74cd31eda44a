// Compiles the tests with the user's own command, and reads Surefire's configuration from Maven's debug log. The
// log shows the effective configuration, with parent POMs, profiles and properties applied.
import { existsSync, mkdtempSync } from 'node:fs';
import { basename, join } from 'node:path';
import { stripVTControlCharacters } from 'node:util';
import { readOutput } from '../files.js';
import { TestListingError } from '../runner.js';
import type { RunnerContext } from '../runner.js';
import { requireSuccess } from '../toolchain.js';
import { definesProperty, toCommandLine } from './command.js';
import type { Command } from './command.js';

/** An execution of Surefire's goal in one module. */
export type Execution = {
  readonly id: string;
  readonly module: string;
  readonly testClassesDirectory: string;
  readonly testSourceDirectory: string;
  readonly reportsDirectory: string;
  /** The value of -Dtest. */
  readonly test: readonly string[];
  readonly includes: readonly string[];
  readonly excludes: readonly string[];
  /** Whether tags, categories or engines filter the tests. */
  readonly hasGroups: boolean;
};

export type Build = {
  readonly executions: readonly Execution[];
  readonly hasModules: boolean;
  /** Returns a new name for a run. It is unique even among concurrent searches in the same project. */
  nextRunName(): string;
};

const unsupportedSettings = [
  'includesFile',
  'excludesFile',
  'suiteXmlFiles',
  'dependenciesToScan',
  'disableXmlReport',
];
const groupSettings = ['groups', 'excludedGroups', 'includeJUnit5Engines', 'excludeJUnit5Engines'];
const heading =
  /^\[INFO\] --- (?:maven-)?surefire(?:-plugin)?:((\d+)\.(\d+)\S*):test \((.+)\) @ (\S+) ---/;

export async function build(command: Command, context: RunnerContext): Promise<Build> {
  const directory = mkdtempSync(join(context.scratch, 'corral-'));
  const name = basename(directory);
  const stdoutFile = join(directory, 'log');
  // Compile the tests without running them. `skipTests` would not work, because many POMs set it themselves.
  const properties = { 'maven.test.skip.exec': 'true', 'surefire.reportNameSuffix': name };
  const words = [...toCommandLine(command, properties), '-X', ...command.phases];
  const exit = await context.compile({ words, stdoutFile });
  const log = existsSync(stdoutFile) ? stripVTControlCharacters(readOutput(stdoutFile)) : '';
  const errors = log.match(/^\[ERROR\] .*\S/gm) ?? [];
  requireSuccess(command.program, { ...exit, lines: [...errors, ...exit.lines] });

  const sections = log.split(/^(?=\[INFO\] --- )/m).filter((section) => heading.test(section));
  if (sections.length === 0)
    throw new TestListingError("Maven's log shows no execution of Surefire");
  const hasModules = log.includes('[INFO] Reactor Build Order:');
  let runs = 0;
  return {
    executions: sections.flatMap(
      (section) => parseExecution(section, command, name, hasModules) ?? [],
    ),
    hasModules,
    nextRunName: () => `${name}-${++runs}`,
  };
}

function parseExecution(
  section: string,
  command: Command,
  suffix: string,
  hasModules: boolean,
): Execution | undefined {
  const [, version = '', major, minor, id = '', module = ''] = heading.exec(section) ?? [];
  const values = new Map(
    [...section.matchAll(/^\[DEBUG\] +\([sf]\) (\w+) = (.*)/gm)].map(([, name, value]) => [
      name,
      value,
    ]),
  );
  const text = (name: string): string => values.get(name) ?? '';
  const isSet = (name: string): boolean => !['', '[]', 'false'].includes(text(name));
  const list = (name: string): string[] =>
    text(name)
      .replace(/^\[(.*)\]$/, '$1')
      .split(',')
      .map((entry) => entry.trim())
      .filter(Boolean);
  const reject = (reason: string): never => {
    throw new TestListingError(`in ${module}, ${reason}`);
  };

  if (!isSet('testClassesDirectory')) reject("Maven's log does not show Surefire's configuration");
  if (isSet('skip') || isSet('skipTests') || !existsSync(text('testClassesDirectory')))
    return undefined;
  if (Number(major) === 2 && Number(minor) < 19) {
    reject(`Surefire ${version} cannot select every test: use 2.19 or later`);
  }
  const setting = unsupportedSettings.find(isSet);
  if (setting !== undefined) reject(`Surefire is configured with ${setting}`);
  if (text('reportNameSuffix') !== suffix) reject('the POM sets reportNameSuffix for Surefire');
  if (isSet('test') && !definesProperty(command, 'test')) reject('the POM sets test for Surefire');
  if (hasModules && /:test-jar:tests:/.test(text('projectArtifactMap'))) {
    reject('the tests depend on a test-jar, which Maven finds only after compiling');
  }
  return {
    id,
    module,
    testClassesDirectory: text('testClassesDirectory'),
    testSourceDirectory: text('testSourceDirectory'),
    reportsDirectory: text('reportsDirectory'),
    test: list('test'),
    includes: list('includes'),
    excludes: list('excludes'),
    hasGroups: groupSettings.some(isSet),
  };
}
