// The runner for `mvn test` with Surefire. The classes are compiled once. Each test method is then run with a
// separate call of Surefire's goal.
import { TestListingError } from '../runner.js';
import type { Runner, Test, RunnerContext } from '../runner.js';
import { build } from './build.js';
import type { Build, Execution } from './build.js';
import { readClassFiles } from './class-file.js';
import { parseCommand, toSingleTestCommandLine } from './command.js';
import type { Command } from './command.js';
import { takeReports } from './report.js';
import { toMavenResult } from './result.js';
import { findTestClasses } from './test-classes.js';

export const mavenRunner: Runner = {
  name: 'Maven',
  recognizes: (command) => parseCommand(command) !== undefined,
  async list(commandLine, context) {
    const command = parseCommand(commandLine);
    if (command === undefined) throw new TestListingError('the command is not a plain `mvn test`');
    const buildResult = await build(command, context);
    const tests = buildResult.executions.flatMap((execution) =>
      listTests(execution, buildResult, command, context),
    );
    const ids = new Set<string>();
    for (const { id } of tests) {
      if (ids.has(id))
        throw new TestListingError(`${id} runs in more than one module or execution of Surefire`);
      ids.add(id);
    }
    return tests;
  },
};

function listTests(
  execution: Execution,
  buildResult: Build,
  command: Command,
  context: RunnerContext,
): Test[] {
  const classes = readClassFiles(execution.testClassesDirectory);
  // Turn off the optimizing JIT compiler in Maven's own JVM. That JVM only runs for a few seconds, which is too
  // short to benefit from the optimizations.
  const env = { MAVEN_OPTS: `-XX:TieredStopAtLevel=1 ${context.env['MAVEN_OPTS'] ?? ''}`.trim() };

  const createTest = (className: string, method: string | undefined, selector: string): Test => ({
    id: method === undefined ? className : `${className}#${method}`,
    group: className,
    start() {
      const runName = buildResult.nextRunName();
      return {
        invocation: {
          words: toSingleTestCommandLine(command, buildResult, execution, { selector, runName }),
          env,
        },
        read(exit) {
          const cases = takeReports(execution.reportsDirectory, runName);
          const result = toMavenResult(cases, exit, {
            ...execution,
            className,
            classes,
            cwd: context.cwd,
          });
          if (method !== undefined) return result;
          const executed = cases.filter(
            (testCase) => testCase.className === className && !testCase.isSkipped,
          );
          const methods = new Set(executed.flatMap((testCase) => testCase.method ?? []));
          if (methods.size === 0) return result;
          return {
            ...result,
            subtests: [...methods].map((name) => createMethodTest(className, name)),
          };
        },
      };
    },
  });
  // The selector also matches `method[*]`, because JUnit 4 appends the parameter set to the method name.
  const createMethodTest = (className: string, method: string): Test =>
    createTest(className, method, `${className}#${method}+${method}[*]`);

  return findTestClasses(execution, classes).flatMap(({ name, methods, selector }) =>
    methods === undefined
      ? [createTest(name, undefined, selector)]
      : methods.map((method) => createMethodTest(name, method)),
  );
}
