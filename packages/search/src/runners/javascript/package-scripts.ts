// A runner behind `npm test`, `npx` and the like. The script is resolved once, and the runner is started directly, so
// that no run pays for npm. Steps before the runner run once, as a build. Steps after it do not run.
import { randomUUID } from 'node:crypto';
import { existsSync } from 'node:fs';
import { delimiter, join, resolve } from 'node:path';
import { shellQuote } from '@corral/kit';
import { readOutput } from '../files.js';
import { TestListingError } from '../runner.js';
import type { Invocation, Runner, Test, RunnerContext } from '../runner.js';
import { shownPath } from './paths.js';
import { stepsOf } from './script-steps.js';
import type { Step } from './script-steps.js';
import { needsShell, unquote, variablesIn } from './shell-script.js';

export function behindPackageScript(runners: readonly Runner[]): Runner {
  const resolveSteps = (
    command: readonly string[],
    where: Pick<RunnerContext, 'cwd' | 'env'>,
  ): Step[] =>
    stepsOf(
      command.map(shellQuote),
      { cwd: where.cwd, env: {}, assignments: [], bins: [], scripts: [] },
      (words, cwd) => runners.some((runner) => runner.recognizes(words, { cwd, env: where.env })),
    );
  return {
    name: 'npm',
    recognizes(command, where) {
      if (runners.some((runner) => runner.recognizes(command, where))) return false;
      try {
        return resolveSteps(command, where).some((step) => step.isRunner);
      } catch (error) {
        // There is a runner in it, and `list` says what is in the way.
        if (error instanceof TestListingError) return true;
        throw error;
      }
    },
    async list(command, bench) {
      const steps = resolveSteps(command, bench);
      const step = onlyRunnerIn(steps, bench);
      for (const before of steps.slice(0, steps.indexOf(step))) {
        await build(before, before.words.join(' '), bench);
      }
      const words = await expand(step, bench);
      const inner = benchOf(step, bench);
      const runner = runners.find((one) => one.recognizes(words, inner));
      if (runner === undefined)
        throw new TestListingError(`"${words.join(' ')}" is not a supported test runner`);
      return (await runner.list(words, inner)).map((test) => testIn(step, test, bench.cwd));
    },
  };
}

function onlyRunnerIn(steps: readonly Step[], bench: RunnerContext): Step {
  const [step, second] = steps.filter((one) => one.isRunner);
  if (step === undefined)
    throw new TestListingError('the script does not start a supported test runner');
  const text = step.words.join(' ');
  if (second !== undefined) {
    throw new TestListingError(
      `the script starts two test runners: "${text}" and "${second.words.join(' ')}"`,
    );
  }
  if (step.obscuredBy !== undefined) {
    throw new TestListingError(
      `the script changes the state of its shell with "${step.obscuredBy}" before the tests`,
    );
  }
  // Arguments are expanded once, while the variables of the cluster differ from run to run.
  const variable = step.words
    .flatMap(variablesIn)
    .find((name) => !/^(npm_\w+|INIT_CWD|PWD|HOME)$/.test(name));
  if (variable !== undefined) {
    throw new TestListingError(
      `the arguments of "${text}" depend on $${variable}, which may differ from run to run`,
    );
  }
  const program = unquote(step.words[0] ?? '');
  const directories = [...step.bins, ...(bench.env['PATH'] ?? '').split(delimiter)];
  const mayBeBuilt = program.includes('/') || steps[0] !== step;
  if (!mayBeBuilt && !directories.some((one) => existsSync(resolve(step.cwd, one, program)))) {
    throw new TestListingError(`${program} is neither in node_modules/.bin nor on PATH`);
  }
  return step;
}

async function build(
  step: Step,
  script: string,
  bench: RunnerContext,
  stdoutFile?: string,
): Promise<void> {
  const invocation = {
    words: ['sh', '-c', script],
    ...(stdoutFile === undefined ? {} : { stdoutFile }),
  };
  const plain = within({ ...step, preloads: [] }, invocation);
  const { code, lines } = await bench.compile(plain, { mayWaitForServer: true });
  if (code === 0) return;
  const reason = `"${script}", which runs before the tests, exited with ${code}`;
  throw new TestListingError([reason, ...lines.slice(-8)].join('\n'));
}

/** After the build, since a glob may match what that has made. */
async function expand(step: Step, bench: RunnerContext): Promise<readonly string[]> {
  if (!step.words.some(needsShell)) return step.words.map(unquote);
  const file = join(bench.scratch, `words-${randomUUID()}`);
  await build(step, `printf '%s\\0' ${step.words.join(' ')}`, bench, file);
  return readOutput(file).split('\0').slice(0, -1);
}

function benchOf(step: Step, bench: RunnerContext): RunnerContext {
  return {
    cwd: step.cwd,
    env: {
      ...bench.env,
      ...variablesOf(step),
      PATH: [...step.bins, bench.env['PATH']].join(delimiter),
    },
    scratch: bench.scratch,
    exec: (invocation) => bench.exec(within(step, invocation)),
    compile: (invocation) => bench.compile(within(step, invocation)),
  };
}

function testIn(step: Step, test: Test, cwd: string): Test {
  return {
    id: test.id,
    group: test.group,
    start() {
      const run = test.start();
      return {
        invocation: within(step, run.invocation),
        read(exit) {
          const { failure, subtests, ...result } = run.read(exit);
          const file =
            failure?.file === undefined
              ? {}
              : { file: shownPath(resolve(step.cwd, failure.file), cwd) };
          return {
            ...result,
            ...(failure && { failure: { ...failure, ...file } }),
            ...(subtests && { subtests: subtests.map((one) => testIn(step, one, cwd)) }),
          };
        },
      };
    },
  };
}

/** The invocation, in the directory and with the variables that the script gives the step. */
function within(step: Step, invocation: Invocation): Invocation {
  // A value such as `$ETCD_ENDPOINTS` is known only when the run starts.
  const late = step.assignments.some(needsShell) ? [...step.assignments] : [];
  const preloads = (step.preloads ?? []).map((name) => ` --require ${JSON.stringify(name)}`);
  if (preloads.length > 0)
    late.push(`NODE_OPTIONS="$NODE_OPTIONS"${shellQuote(preloads.join(''))}`);
  const script = [...late.map((one) => `${one}; export ${one.split('=')[0]}`), 'exec "$@"'].join(
    '; ',
  );
  const path = [invocation.prepend?.['PATH'] ?? [], ...new Set(step.bins)].flat().join(delimiter);
  return {
    ...invocation,
    words: late.length === 0 ? invocation.words : ['sh', '-c', script, 'sh', ...invocation.words],
    cwd: invocation.cwd ?? step.cwd,
    env: { ...variablesOf(step), ...invocation.env },
    prepend: { ...invocation.prepend, ...(path === '' ? {} : { PATH: path }) },
  };
}

function variablesOf({ env, assignments }: Step): Record<string, string> {
  const variables = { ...env };
  for (const one of assignments.filter((text) => !needsShell(text))) {
    const [name = '', value = ''] = unquote(one).split(/=([^]*)/);
    variables[name] = value;
  }
  return variables;
}
