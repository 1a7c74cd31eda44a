// `mvn test` with Surefire: each test method is one run of Surefire's goal, on classes that were compiled once.
import { TestListingError } from '../runner.js';
import type { Runner, Test, RunnerContext } from '../runner.js';
import { build } from './build.js';
import type { Build, Execution } from './build.js';
import { classesIn } from './class-file.js';
import { parseCommand, wordsForOne } from './command.js';
import type { Command } from './command.js';
import { takeReports } from './report.js';
import { resultOf } from './result.js';
import { testClassesOf } from './test-classes.js';

export const mavenRunner: Runner = {
  name: 'Maven',
  recognizes: (command) => parseCommand(command) !== undefined,
  async list(words, bench) {
    const command = parseCommand(words);
    if (command === undefined) throw new TestListingError('the command is not a plain `mvn test`');
    const built = await build(command, bench);
    const tests = built.executions.flatMap((execution) =>
      testsOf(execution, built, command, bench),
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

function testsOf(
  execution: Execution,
  built: Build,
  command: Command,
  bench: RunnerContext,
): Test[] {
  const classes = classesIn(execution.testClassesDirectory);
  // Maven's own JVM lives for seconds, too short for the optimizing compiler to pay off.
  const env = { MAVEN_OPTS: `-XX:TieredStopAtLevel=1 ${bench.env['MAVEN_OPTS'] ?? ''}`.trim() };

  const testOf = (className: string, method: string | undefined, selector: string): Test => ({
    id: method === undefined ? className : `${className}#${method}`,
    group: className,
    start() {
      const runName = built.nextRunName();
      return {
        invocation: { words: wordsForOne(command, built, execution, { selector, runName }), env },
        read(exit) {
          const cases = takeReports(execution.reportsDirectory, runName);
          const result = resultOf(cases, exit, {
            ...execution,
            className,
            classes,
            cwd: bench.cwd,
          });
          if (method !== undefined) return result;
          const ran = cases.filter((one) => one.className === className && !one.isSkipped);
          const methods = new Set(ran.flatMap((one) => one.method ?? []));
          if (methods.size === 0) return result;
          return { ...result, subtests: [...methods].map((name) => methodTest(className, name)) };
        },
      };
    },
  });
  // JUnit 4 puts the parameters' name behind that of the method.
  const methodTest = (className: string, method: string): Test =>
    testOf(className, method, `${className}#${method}+${method}[*]`);

  return testClassesOf(execution, classes).flatMap(({ name, methods, selector }) =>
    methods === undefined
      ? [testOf(name, undefined, selector)]
      : methods.map((method) => methodTest(name, method)),
  );
}
