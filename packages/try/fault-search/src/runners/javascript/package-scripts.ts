// Supports a test runner that is started by `npm test`, `npx` or a similar command. Corral resolves
// the script once and starts the runner directly, so that no run waits for npm to start. The steps
// before the runner run once, as a build. The steps after it do not run.
import { randomUUID } from 'node:crypto';
import { existsSync } from 'node:fs';
import { delimiter, join, resolve } from 'node:path';
import { prependToSearchPath, shellQuote } from '@corral/kit';
import { readOutput } from '../files.js';
import { TestListingError } from '../runner.js';
import type { BatchProcess, Invocation, Runner, RunnerContext } from '../runner.js';
import type { Test, TestBatch, TestResult } from '../runner.js';
import { findVariables, needsShell, unquote } from '../shell-script.js';
import { applyNpmConfig, readSetting } from './npm-config.js';
import { toDisplayPath } from './paths.js';
import { resolveSteps } from './script-steps.js';
import type { Step } from './script-steps.js';

export function createPackageScriptRunner(runners: readonly Runner[]): Runner {
  const resolveCommand = (
    command: readonly string[],
    location: Pick<RunnerContext, 'cwd' | 'env'>,
  ): Step[] =>
    resolveSteps(
      command.map(shellQuote),
      { cwd: location.cwd, env: {}, assignments: [], binDirs: [], scriptStack: [], npmDirs: [] },
      (words, cwd) =>
        runners.some((runner) => runner.recognizes(words, { cwd, env: location.env })),
    );
  return {
    name: 'npm',
    recognizes(command, location) {
      if (runners.some((runner) => runner.recognizes(command, location))) return false;
      try {
        return resolveCommand(command, location).some((step) => step.isRunner);
      } catch (error) {
        // The script is not supported. Recognize it anyway, so that `list` reports the reason.
        if (error instanceof TestListingError) return true;
        throw error;
      }
    },
    async list(command, context) {
      const steps = await applyNpmConfig(resolveCommand(command, context), context);
      const step = findRunnerStep(steps, context);
      for (const buildStep of steps.slice(0, steps.indexOf(step))) {
        await runBuildStep(buildStep, buildStep.words.join(' '), context);
      }
      const words = await expandWords(step, context);
      const stepContext = createStepContext(step, context);
      const runner = runners.find((candidate) => candidate.recognizes(words, stepContext));
      if (runner === undefined)
        throw new TestListingError(`"${words.join(' ')}" is not a supported test runner`);
      const adapter = new StepAdapter(step, context.cwd);
      return (await runner.list(words, stepContext)).map((test) => adapter.wrapTest(test));
    },
  };
}

function findRunnerStep(steps: readonly Step[], context: RunnerContext): Step {
  const [step, secondStep] = steps.filter(({ isRunner }) => isRunner);
  if (step === undefined)
    throw new TestListingError('the script does not start a supported test runner');
  const text = step.words.join(' ');
  if (secondStep !== undefined) {
    throw new TestListingError(
      `the script starts two test runners: "${text}" and "${secondStep.words.join(' ')}"`,
    );
  }
  if (step.untrackedCommand !== undefined) {
    throw new TestListingError(
      `the script changes the state of its shell with "${step.untrackedCommand}" before the tests`,
    );
  }
  // Reject arguments that use environment variables. Corral expands the arguments only once, but variables such as
  // `$ETCD_ENDPOINTS` differ in each run.
  const variable = step.words
    .flatMap(findVariables)
    .find((name) => !/^(npm_\w+|INIT_CWD|PWD|HOME)$/.test(name));
  if (variable !== undefined) {
    throw new TestListingError(
      `the arguments of "${text}" depend on $${variable}, which may differ from run to run`,
    );
  }
  const program = unquote(step.words[0] ?? '');
  const directories = [...step.binDirs, ...(context.env['PATH'] ?? '').split(delimiter)];
  const mayBeBuilt = program.includes('/') || steps[0] !== step;
  if (!mayBeBuilt && !directories.some((dir) => existsSync(resolve(step.cwd, dir, program)))) {
    throw new TestListingError(`${program} is neither in node_modules/.bin nor on PATH`);
  }
  return step;
}

async function runBuildStep(
  step: Step,
  script: string,
  context: RunnerContext,
  stdoutFile?: string,
): Promise<void> {
  const invocation = {
    words: [readSetting(step.env, 'script_shell') ?? 'sh', '-c', script],
    ...(stdoutFile === undefined ? {} : { stdoutFile }),
  };
  const stepInvocation = applyStep({ ...step, preloads: [] }, invocation);
  const { code, lines } = await context.compile(stepInvocation, { mayWaitForServer: true });
  if (code === 0) return;
  const reason = `"${script}", which runs before the tests, exited with ${code}`;
  throw new TestListingError([reason, ...lines.slice(-8)].join('\n'));
}

/**
 * Expands the globs and variables in a step's arguments. Call it after the build steps, whose output a glob may
 * match.
 */
async function expandWords(step: Step, context: RunnerContext): Promise<readonly string[]> {
  if (!step.words.some(needsShell)) return step.words.map(unquote);
  const file = join(context.scratch, `words-${randomUUID()}`);
  await runBuildStep(step, `printf '%s\\0' ${step.words.join(' ')}`, context, file);
  return readOutput(file).split('\0').slice(0, -1);
}

function createStepContext(step: Step, context: RunnerContext): RunnerContext {
  return {
    ...context,
    cwd: step.cwd,
    env: {
      ...context.env,
      ...createStepEnv(step),
      PATH: prependToSearchPath(step.binDirs, context.env['PATH']),
    },
    exec: (invocation) => context.exec(applyStep(step, invocation)),
    compile: (invocation, options) => context.compile(applyStep(step, invocation), options),
  };
}

/**
 * Wraps a runner's tests so that they run in the directory and environment of a script's step. Each test and each
 * batch is wrapped only once, because the search compares parents and batches by identity.
 */
class StepAdapter {
  readonly #step: Step;
  readonly #cwd: string;
  readonly #wrappedTests = new WeakMap<Test, Test>();
  readonly #originalTests = new WeakMap<Test, Test>();
  readonly #wrappedBatches = new WeakMap<TestBatch, TestBatch>();

  /** `cwd` is the directory of the user's command. The paths in results are made relative to it. */
  constructor(step: Step, cwd: string) {
    this.#step = step;
    this.#cwd = cwd;
  }

  wrapTest(test: Test): Test {
    const wrapped: Test = this.#wrappedTests.get(test) ?? {
      ...test,
      parent: test.parent && this.wrapTest(test.parent),
      batch: test.batch && this.#wrapBatch(test.batch),
      start: () => {
        const run = test.start();
        return {
          ...run,
          invocation: applyStep(this.#step, run.invocation),
          read: (exit) => this.#wrapResult(run.read(exit)),
        };
      },
    };
    this.#wrappedTests.set(test, wrapped);
    this.#originalTests.set(wrapped, test);
    return wrapped;
  }

  #wrapBatch(batch: TestBatch): TestBatch {
    const wrapped: TestBatch = this.#wrappedBatches.get(batch) ?? {
      start: (tests) => this.#startBatch(batch, tests),
    };
    this.#wrappedBatches.set(batch, wrapped);
    return wrapped;
  }

  async #startBatch(batch: TestBatch, tests: readonly Test[]): Promise<BatchProcess> {
    const unwrap = (test: Test): Test => this.#originalTests.get(test) ?? test;
    const worker = await batch.start(tests.map(unwrap));
    return {
      invocation: applyStep(this.#step, worker.invocation),
      inspector: worker.inspector,
      waitUntilReady: () => worker.waitUntilReady(),
      startTest: (test) => worker.startTest(unwrap(test)),
      read: (test, exit) => this.#wrapResult(worker.read(unwrap(test), exit)),
      readLog: () => worker.readLog(),
      finish: () => worker.finish(),
      close: () => worker.close(),
    };
  }

  #wrapResult({ failure, subtests, ...result }: TestResult): TestResult {
    const file =
      failure?.file === undefined
        ? {}
        : { file: toDisplayPath(resolve(this.#step.cwd, failure.file), this.#cwd) };
    return {
      ...result,
      ...(failure && { failure: { ...failure, ...file } }),
      ...(subtests && { subtests: subtests.map((subtest) => this.wrapTest(subtest)) }),
    };
  }
}

/** Gives the invocation the directory and the environment that the step has in the script. */
function applyStep(step: Step, invocation: Invocation): Invocation {
  // Let a shell expand the assignments in each run, because a value such as `$ETCD_ENDPOINTS` is not known earlier.
  const deferredAssignments = step.assignments.some(needsShell) ? [...step.assignments] : [];
  const preloads = (step.preloads ?? []).map((name) => ` --require ${JSON.stringify(name)}`);
  if (preloads.length > 0)
    deferredAssignments.push(`NODE_OPTIONS="$NODE_OPTIONS"${shellQuote(preloads.join(''))}`);
  const script = [
    ...deferredAssignments.map((assignment) => `${assignment}; export ${assignment.split('=')[0]}`),
    'exec "$@"',
  ].join('; ');
  const path = [
    invocation.prepend?.['PATH'] ?? [],
    prependToSearchPath([...new Set(step.binDirs)]) || [],
  ]
    .flat()
    .join(delimiter);
  return {
    ...invocation,
    words:
      deferredAssignments.length === 0
        ? invocation.words
        : ['sh', '-c', script, 'sh', ...invocation.words],
    cwd: invocation.cwd ?? step.cwd,
    env: { ...createStepEnv(step), ...invocation.env },
    prepend: { ...invocation.prepend, ...(path === '' ? {} : { PATH: path }) },
  };
}

function createStepEnv({ env, assignments }: Step): Record<string, string> {
  const variables = { ...env };
  for (const assignment of assignments.filter((text) => !needsShell(text))) {
    const [name = '', value = ''] = unquote(assignment).split(/=([^]*)/);
    variables[name] = value;
  }
  return variables;
}
