// Runs a whole search: lists the tests, tries faults until none is left or time is up, and collects the findings.
import { rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { systemClock } from '@corral/kit';
import { makeTempDir } from '@corral/kit/temporary';
import { ConnectionMonitor } from './execution/connection-monitor.js';
import { Deadline } from './execution/deadline.js';
import { DisplacedFiles } from './execution/displaced-files.js';
import { rejectEmptySearch } from './execution/empty-search.js';
import { checkWholeCommand, rejectFailingSuite } from './execution/failing-suite.js';
import { listTests, wholeCommand } from './execution/list-tests.js';
import type { TestList } from './execution/list-tests.js';
import type { SearchOptions, Suite } from './execution/options.js';
import { guardOutputs } from './execution/output-guard.js';
import { describeChangedOutputs, listChangedOutputs } from './execution/project-outputs.js';
import { summarizeSearch } from './execution/results.js';
import type { FileStorage } from './execution/saved-files.js';
import { createWrapper, searchWrapper } from './execution/search-wrapper.js';
import { WorkerPool } from './execution/worker-pool.js';
import type { CommandSearchResult } from './execution/wrapper-pass.js';
import type { Findings } from './findings/findings.js';
import type { TestEnvironment } from './runs/test-environment.js';
import type { SearchSettings } from './state/settings.js';
import { selectWorkload } from './state/shard.js';
import type { TestState } from './state/test-state.js';

/** Runs a search and returns its findings. Throws ClusterError if there is no test to inject a fault into. */
export async function runSearch(options: SearchOptions): Promise<Findings> {
  const scratchDir = makeTempDir(options.tempDir);
  const deadline = new Deadline(options.timeMs, options.signal);
  const { displacedDir = tmpdir(), suite, say: print, warn = print } = options;
  const displaced = new DisplacedFiles(displacedDir, suite?.cwd ?? '/');
  const printNotice = (): void => {
    const notice = displaced.formatNotice();
    if (notice !== undefined) warn(notice);
  };
  // Also print the notice about restored files on exit, because a second Ctrl-C ends the process without running
  // the `finally` block.
  process.once('exit', printNotice);
  try {
    return await searchUntil(deadline, options, { scratchDir, displaced });
  } finally {
    process.off('exit', printNotice);
    printNotice();
    deadline.close();
    rmSync(scratchDir, { recursive: true, force: true });
  }
}

async function searchUntil(
  deadline: Deadline,
  options: SearchOptions,
  storage: FileStorage,
): Promise<Findings> {
  const { scratchDir } = storage;
  const { shard, signal, say: print, warn = print } = options;
  const wrapper = createWrapper(options, scratchDir);
  const open = async (): Promise<TestEnvironment> => {
    const opened = await options.open();
    return wrapper?.adapt(opened) ?? opened;
  };
  const environment = await open();
  const monitor = new ConnectionMonitor(environment, options);
  const isShard = (shard?.count ?? 1) > 1;
  // The test environments that were opened for parallel jobs. A search may run several worker pools, one after
  // another, and each pool reuses these environments.
  const extraEnvironments: Promise<TestEnvironment>[] = [];
  const runPool = async (list: TestList): Promise<CommandSearchResult> => {
    let count = 0;
    const poolOptions = { ...options, open: () => (extraEnvironments[count++] ??= open()) };
    const pool = new WorkerPool(poolOptions, createSettings(options, list), monitor, deadline);
    return { ...(await pool.run()), runner: list.runner };
  };
  const search = async (
    suite: Suite | undefined,
    whole: TestList,
  ): Promise<CommandSearchResult> => {
    const dependencies = { environment, monitor, deadline, scratchDir, whole };
    const list = await listTests({ ...options, suite }, dependencies);
    // Runs `work`, and then restores the user's report files. This is needed if Corral runs the user's command
    // unchanged, because the command then overwrites its reports in every run.
    const guard = <T>(work: () => Promise<T>): Promise<T> => {
      const guardedSuite = suite ?? options.suite;
      if (guardedSuite === undefined) return work();
      const calls = suite === undefined ? (wrapper?.calls ?? []) : [];
      const restore = guardOutputs(
        [{ ...guardedSuite, words: guardedSuite.command }, ...calls],
        storage,
      );
      const startedAt = systemClock.wallTime();
      return work().finally(() => {
        restore();
        const warning = describeChangedOutputs(
          listChangedOutputs(guardedSuite, startedAt),
          guardedSuite.cwd,
        );
        if (warning !== undefined) warn(warning);
      });
    };
    if (list === whole || suite?.runner !== undefined) return guard(() => runPool(list));
    const result = await runPool(list);
    if (suite?.test !== undefined || isShard || deadline.hasPassed) return result;
    const needsWholeCommand =
      (await checkWholeCommand(result.state, options, dependencies, guard)) ??
      result.state.tests.every(mayNeedOtherTests);
    if (!needsWholeCommand) return result;
    print(
      'no test that sends requests passes in isolation, so each run executes the whole command\n',
    );
    return guard(() => runPool(whole));
  };
  const { suite } = options;
  const result = await (wrapper === undefined || suite === undefined
    ? search(suite, wholeCommand)
    : searchWrapper({ ...options, suite }, { ...storage, wrapper, monitor, deadline, search }));
  rejectFailingSuite(result.state, options, monitor);
  rejectEmptySearch(result.state, options, monitor, deadline);
  return summarizeSearch(result, {
    runner: result.runner,
    isShard,
    isInterrupted: signal.aborted,
    spentMs: deadline.elapsedMs,
  });
}

function createSettings(options: SearchOptions, { tests }: TestList): SearchSettings {
  const { protocol, suite, shard, only, isStrict = false, timeMs, limitMs, accepted } = options;
  return {
    ...selectWorkload(tests, shard),
    protocol,
    selectedTest: suite?.test,
    only,
    isStrict: isStrict || only.length > 0,
    timeMs,
    runTimeoutMs: limitMs,
    accepted,
  };
}

/**
 * Whether the test may only work as part of the whole command, for example because it fails when run alone. Flaky
 * and retried tests do not count, because running the whole command would only hide their problem.
 */
function mayNeedOtherTests({ test, exclusion, plan }: TestState): boolean {
  if (test === undefined) return false;
  if (exclusion === undefined) return plan?.trace.length === 0;
  return ['fails-alone', 'not-run', 'skipped'].includes(exclusion.reason);
}
