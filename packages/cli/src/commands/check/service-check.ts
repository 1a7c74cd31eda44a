// Implements `corral check run --client`, which checks the user's own service, and after a failure searches
// for the smallest schedule that reproduces it.
import { join } from 'node:path';
import {
  findSmallestSchedule,
  requireStartableClient,
  runServiceCheck,
} from '@corral/check/internal/service';
import type {
  CheckedService,
  ServiceCheckOptions,
  ServiceRun,
} from '@corral/check/internal/service';
import { explainFailure, writeResults } from '@corral/cluster/check';
import type { CheckResult } from '@corral/cluster/check';
import { openService, writeUnitLogs } from '@corral/cluster/internal/check';
import { ClusterError, errorMessage, shellQuote } from '@corral/kit';
import type { Context } from '../../context/context.js';
import { printErr } from '../../context/context.js';
import type { ProgressReporter } from '../../render/progress.js';
import type { CheckMetadata } from '../../render/verdict.js';
import { openServiceHost } from './service-cluster.js';
import { formatServiceOptions } from './service-options.js';
import type { ServiceParams } from './service-options.js';
import {
  describeSearch,
  openClientLog,
  toServiceMetadata,
  writeReproScript,
  writeSchedule,
} from './service-results.js';
import type { CheckFlags } from './target.js';

type Output = {
  readonly dir: string;
  readonly progress: ProgressReporter;
  readonly printVerdict: (result: CheckResult, metadata: CheckMetadata) => Promise<void>;
};

export async function checkService(
  params: ServiceParams,
  flags: CheckFlags & { readonly client: string },
  context: Context,
  { dir, progress, printVerdict }: Output,
): Promise<void> {
  const { folder: cwd, environment, signal } = context;
  const announce = (text: string): void => {
    if (flags.quiet !== true) printErr(context, `${text}\n`);
  };
  const client = { command: flags.client, cwd, environment, log: openClientLog(dir) };
  await requireStartableClient({ ...client, log: () => undefined });
  await using host = await openServiceHost(flags, context, progress.on);
  const options = { ...params, client, signal, onProgress: progress.on };
  const service = await progress.during(
    'service',
    openService(host.cluster, { ...options, unit: flags.unit }),
  );
  requireAddresses(service);
  const { unit, targets } = service.layout;
  const saveLogs = (): Promise<void> =>
    writeUnitLogs(dir, host.cluster, environment, { unit, nodes: targets }).catch(
      (error: unknown) =>
        printErr(context, `warning: cannot save the logs of ${unit}: ${errorMessage(error)}\n`),
    );
  const save = createRunSaver(options, unit, host.arguments);

  announce(`seed ${params.seed}`);
  const run = await runServiceCheck(service, options).catch(async (error: unknown) => {
    progress.close();
    await saveLogs();
    announce(`the logs of ${unit} are in ${join(dir, 'logs')}`);
    throw error;
  });
  progress.close();
  // Save the run and the logs now, because the search for the smallest fault schedule below resets the
  // service and destroys its state.
  let metadata = save(dir, run);
  if (run.runError !== undefined || run.result.verdict !== 'passed') await saveLogs();

  if (
    run.anomalies.length > 0 &&
    metadata.faults !== 'none' &&
    params.budgetMs > 0 &&
    !signal.aborted
  ) {
    const disposable = host.toDisposable?.(service.layout, params.recoveryMs);
    if (disposable === undefined) {
      metadata = save(dir, run, {
        smallest: 'not searched: a check resets only a cluster that it has booted',
      });
    } else {
      announce(
        `found: ${run.result.verdict === 'violation' ? explainFailure(run.result) : metadata.trouble}`,
      );
      announce(
        `searching for the smallest schedule for up to ${params.budgetMs / 1_000} s; Ctrl-C keeps the result so far`,
      );
      const search = await findSmallestSchedule(disposable, run, options);
      progress.close();
      if (search.smallest !== undefined) save(join(dir, 'smallest'), search.smallest.evidence);
      metadata = save(
        dir,
        run,
        { smallest: describeSearch(search) },
        search.smallest && 'smallest',
      );
    }
  }
  await printVerdict(run.result, metadata);
}

/** The returned function writes a results directory, whose `repro.sh` replays the schedule in `replayedDir`. */
function createRunSaver(
  options: ServiceCheckOptions,
  unit: string,
  clusterArguments: readonly string[],
): (dir: string, run: ServiceRun, extra?: CheckMetadata, replayedDir?: string) => CheckMetadata {
  const command = [
    'corral check run',
    ...formatServiceOptions(options, unit),
    ...clusterArguments,
  ].join(' ');
  return (dir, run, extra, replayedDir = '') => {
    const schedulePath = join(replayedDir, 'schedule.json');
    const repeat = `${command} --schedule ${shellQuote(join(dir, schedulePath))}`;
    const meta = { ...toServiceMetadata(run, { ...options, unit }), repeat, ...extra };
    writeResults(dir, { history: run.history, judgement: run.result, meta, repeat });
    writeSchedule(dir, run.schedule.rounds);
    writeReproScript(dir, options.client.cwd, command, schedulePath);
    return meta;
  };
}

function requireAddresses({ addresses, layout }: CheckedService): void {
  if (Object.keys(addresses).length > 0) return;
  throw new ClusterError(
    'E_CONFIG',
    `the client cannot reach ${layout.unit}, because no node publishes a port`,
    {
      remedies: ["add the service's port to the cluster file, as in publish: [worker=8000]"],
    },
  );
}
