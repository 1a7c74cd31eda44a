// Runs a plug-in to list the tests, and turns its events into tests that can run alone.
import { TestListingError } from '../runner.js';
import type { Exit, RunnerContext, Test } from '../runner.js';
import { openChannel } from './events.js';
import type { ListedTest, PluginEvent, PluginOptions } from './events.js';
import { toRelativePath } from './paths.js';
import { toTestResult } from './results.js';

type Listing = {
  readonly events: readonly PluginEvent[];
  readonly tests: readonly ListedTest[];
  readonly exit: Exit;
};

/** How a runner runs a single test. */
type RunConfig = {
  buildCommand(test: ListedTest): readonly string[];
  readonly env?: Readonly<Record<string, string>>;
  readonly pluginOptions?: PluginOptions;
  /**
   * Tells from the events whether the run is over (see `PreparedRun.hasFinished`). It is omitted for a runner that
   * always exits by itself.
   */
  readonly hasFinished?: ((events: readonly PluginEvent[]) => boolean) | undefined;
  /**
   * Adds events that the plug-in cannot emit itself. For example, only the parent process knows that it killed a
   * test file after a timeout.
   */
  readonly amendEvents?:
    | ((events: readonly PluginEvent[], exit: Exit) => readonly PluginEvent[])
    | undefined;
};

export async function runListing(
  command: readonly string[],
  context: RunnerContext,
  options?: PluginOptions,
  env?: RunConfig['env'],
): Promise<Listing> {
  const channel = openChannel(context, options);
  const exit = await context.exec({ words: command, env: { ...env, ...channel.env } });
  const events = channel.events();
  return { events, tests: events.filter((event) => event.type === 'test'), exit };
}

export function createListingError(runnerName: string, { code, lines }: Exit): TestListingError {
  const output = lines.filter((line) => !/^\s+at /.test(line)).slice(-8);
  const reason = `${runnerName} exited with ${code} and did not list its tests`;
  return new TestListingError(output.length === 0 ? reason : `${reason}:\n${output.join('\n')}`);
}

/** Sorts tests by file. A runner that loads its files in parallel lists them in a different order each time. */
export function sortByFile(tests: readonly ListedTest[]): readonly ListedTest[] {
  const toKey = ({ file, project = '' }: ListedTest): string => `${file}\0${project}`;
  return tests.toSorted((a, b) => Number(toKey(a) > toKey(b)) - Number(toKey(a) < toKey(b)));
}

export function createTests(
  listedTests: readonly ListedTest[],
  context: RunnerContext,
  config: RunConfig,
): Test[] {
  const { hasFinished } = config;
  const ids = new Set<string>();
  return listedTests.map((test) => {
    const path = toRelativePath(test.file, context.cwd);
    const file = test.project ? `[${test.project}] ${path}` : path;
    // Append a number if the name is already taken. The plug-ins number repeated titles, but names can still
    // collide if a title contains " > ".
    const name = [file, ...test.titles].join(' > ');
    let id = name;
    for (let count = 2; ids.has(id); count++) id = `${name} #${count}`;
    ids.add(id);
    return {
      id,
      group: [file, ...test.titles.slice(0, -1)].join(' > '),
      start() {
        const channel = openChannel(context, { ...config.pluginOptions, selected: test });
        return {
          invocation: { words: config.buildCommand(test), env: { ...config.env, ...channel.env } },
          ...(hasFinished && { hasFinished: () => hasFinished(channel.events()) }),
          read(exit) {
            const events = channel.events();
            const paths = { testFile: test.file, cwd: context.cwd };
            return toTestResult(config.amendEvents?.(events, exit) ?? events, exit, paths);
          },
        };
      },
    };
  });
}
