// Checks the user's own service, with their `--client` program.
import { join } from 'node:path';
import { requireStartableClient, runServiceCheck } from '@corral/check/internal/service';
import type { CheckedService, ServiceRun } from '@corral/check/internal/service';
import { openService, writeUnitLogs } from '@corral/cluster/internal/check';
import { ClusterError, errorMessage } from '@corral/kit';
import type { Context } from '../../context/context.js';
import { printErr } from '../../context/context.js';
import type { ProgressReporter } from '../../render/progress.js';
import { openServiceHost } from './service-cluster.js';
import { formatServiceOptions } from './service-options.js';
import type { ServiceParams } from './service-options.js';
import { openClientLog, toServiceMetadata } from './service-results.js';
import type { CheckFlags, CheckOutcome, CheckTarget } from './target.js';

export async function createServiceTarget(
  params: ServiceParams,
  flags: CheckFlags & { readonly client: string },
  context: Context,
  { progress, dir }: { readonly progress: ProgressReporter; readonly dir: string },
): Promise<CheckTarget> {
  const { folder: cwd, environment, signal } = context;
  const announce = (text: string): void => {
    if (flags.quiet !== true) printErr(context, `${text}\n`);
  };
  const client = { command: flags.client, cwd, environment, log: openClientLog(dir) };
  await requireStartableClient({ ...client, log: () => undefined });
  const host = await openServiceHost(flags, context, progress.on);
  const close = async (): Promise<void> => host[Symbol.asyncDispose]();
  const options = { ...params, client, signal, onProgress: progress.on };
  const service = await progress
    .during('service', openService(host.cluster, { ...options, unit: flags.unit }))
    .catch(async (error: unknown) => {
      await close();
      throw error;
    });
  const { unit, targets } = service.layout;
  const writeLogs = (): Promise<void> =>
    writeUnitLogs(dir, host.cluster, environment, { unit, nodes: targets }).catch(
      (error: unknown) =>
        printErr(context, `warning: cannot save the logs of ${unit}: ${errorMessage(error)}\n`),
    );
  const toOutcome = (run: ServiceRun): CheckOutcome => ({
    ...run,
    parts: [run],
    clusterFile: host.clusterFile,
    metadata: toServiceMetadata(run, { ...options, unit }),
    replayCommand: [
      'corral check run',
      ...formatServiceOptions(options, unit),
      ...host.arguments,
    ].join(' '),
  });
  const { recreate } = host;
  return {
    async run() {
      requireAddresses(service);
      announce(`seed ${params.seed}`);
      return runServiceCheck(service, options).then(toOutcome, async (error: unknown) => {
        progress.close();
        await writeLogs();
        announce(`the logs of ${unit} are in ${join(dir, 'logs')}`);
        throw error;
      });
    },
    rerun:
      recreate &&
      (async (schedule, rerunSignal) => {
        await recreate(rerunSignal);
        const rerunOptions = {
          ...options,
          schedule,
          needsEmptyService: true,
          onProgress: undefined,
          signal: rerunSignal,
        };
        const emptyService = await openService(host.cluster, { ...rerunOptions, unit });
        return toOutcome(await runServiceCheck(emptyService, rerunOptions));
      }),
    writeLogs,
    close,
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
