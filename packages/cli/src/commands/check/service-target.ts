// Checks the user's own service, with their `--client` program or with probes.
import { join } from 'node:path';
import type { RunDetails } from '@corral/check/check';
import {
  formatProbe,
  formatUnitFailure,
  listGroups,
  listNodes,
  listWatchedUnits,
  runServiceCheck,
  startClientTrial,
} from '@corral/check/service';
import type { CheckedService, ClientCommand, ServiceRun } from '@corral/check/service';
import {
  openService,
  requireRecoveryScript,
  runRecoveryCommand,
  writeUnitLogs,
} from '@corral/cluster/check';
import { ClusterError, errorMessage } from '@corral/kit';
import type { Redactor } from '@corral/kit';
import type { Context } from '../../context/context.js';
import { printErr } from '../../context/context.js';
import { UsageError } from '../../render/error.js';
import { printNotice } from '../../render/progress.js';
import { openProgramLogs } from './client-log.js';
import { withDetails } from './results.js';
import { prepareServiceHost } from './service-cluster.js';
import type { ServiceHost } from './service-cluster.js';
import { formatServiceOptions } from './service-options.js';
import type { ServiceParams } from './service-options.js';
import type { CheckFlags, CheckOutcome, CheckOutput, CheckTarget } from './target.js';

export async function createServiceTarget(
  params: ServiceParams,
  flags: CheckFlags,
  context: Context,
  { progress, dir, redactor }: CheckOutput,
): Promise<CheckTarget> {
  const { folder: cwd, environment, signal } = context;
  const announce = (text: string): void => {
    if (flags.quiet !== true) printNotice(context, text);
  };
  const { recoveryCommand } = flags;
  if (recoveryCommand !== undefined) validateRecoveryCommand(recoveryCommand, context);
  const hasClient = params.probes.length === 0;
  const openHost = await prepareServiceHost(flags, params.probes, context, { progress, redactor });
  const logs = openProgramLogs(dir, redactor);
  const client = { command: flags.client ?? '', cwd, environment, log: logs.client };
  const trial = hasClient ? await startClientTrial(client, signal) : undefined;
  const closeTrial = async (): Promise<void> => trial?.[Symbol.asyncDispose]();
  const host = await openHost().catch(rethrowAfter(closeTrial));
  const close = async (): Promise<void> => {
    await Promise.all([closeTrial(), host[Symbol.asyncDispose]()]);
  };
  const recovery = recoveryCommand && { ...client, command: recoveryCommand, log: logs.recovery };
  const recover = recovery ? createRecovery(host, recovery, announce) : undefined;
  const options = {
    ...params,
    client,
    ...(trial && { trial }),
    recover,
    containers: Object.fromEntries(
      host.cluster.plan.nodes.map((node) => [node.name, node.compose]),
    ),
    signal,
    onProgress: progress.on,
    onNotice: announce,
  };
  const opening = openService(host.cluster, {
    ...options,
    unit: flags.unit,
    environment,
    onUnitFailure: (failure) => announce(formatUnitFailure(failure)),
  });
  const service = await progress
    .during('service', opening, 'waiting for its units to run')
    .catch(rethrowAfter(close));
  // Naming all services of a Compose project would change the nodes that the client gets.
  const isDefault = flags.unit === undefined && host.cluster.plan.compose !== undefined;
  const units = isDefault ? undefined : Object.keys(service.layout.nodesByUnit).join(',');
  const writeLogs = (runDir: string) => saveUnitLogs(runDir, host, service, redactor, context);
  const replayOptions = [...formatServiceOptions(params, units, flags), ...host.arguments];
  const toOutcome = (run: ServiceRun): CheckOutcome => ({
    ...run,
    parts: [run],
    facts: withDetails(run.facts, describeCheck(params, service)),
    // With a recovery command, only the wait for late writes gets shorter.
    ...(recover && run.anomalies[0] !== 'lost' && { shortRecoveryMs: undefined }),
    clusterFile: host.clusterFile,
    composeProfiles: environment['COMPOSE_PROFILES'],
    replayCommand: ['corral check run', ...replayOptions].join(' '),
  });
  const { recreate } = host;
  return {
    async run() {
      if (hasClient) requireAddresses(service, host);
      if (host.cluster.plan.compose !== undefined) announce(describeTargets(service, hasClient));
      announce(`seed ${params.seed}`);
      const run = await runServiceCheck(service, options)
        .finally(logs.flush)
        .catch(async (error: unknown) => {
          progress.close();
          await writeLogs(dir);
          announce(`the logs are in ${join(dir, 'logs')}`);
          throw error;
        });
      return toOutcome(run);
    },
    rerun:
      recreate &&
      (async (schedule, rerunSignal, shortRecoveryMs) => {
        await recreate(rerunSignal);
        const rerunOptions = {
          ...options,
          client: { ...client, log: logs.reruns },
          environment,
          schedule,
          shortRecoveryMs,
          needsEmptyService: true,
          onProgress: undefined,
          onNotice: undefined,
          signal: rerunSignal,
        };
        const emptyService = await openService(host.cluster, { ...rerunOptions, unit: units });
        return toOutcome(await runServiceCheck(emptyService, rerunOptions).finally(logs.flush));
      }),
    writeLogs,
    close,
  };
}

function rethrowAfter(cleanUp: () => Promise<void>): (error: unknown) => Promise<never> {
  return async (error) => {
    await cleanUp();
    throw error;
  };
}

function validateRecoveryCommand(command: string, { folder: cwd, environment }: Context): void {
  if (command.trim() === '') throw new UsageError('--recovery-command must not be empty');
  requireRecoveryScript({ command, cwd, environment });
}

function describeCheck(
  { probes, workload, seed }: ServiceParams,
  { layout }: CheckedService,
): RunDetails {
  const requests =
    probes.length === 0 ? { workload } : { probes: probes.map(formatProbe).join(' ') };
  return { tested: layout.unit, ...requests, seed };
}

function describeTargets(
  { layout: { targets, services, clientNodes } }: CheckedService,
  hasClient: boolean,
): string {
  const groups = listGroups(services)
    .map((group) => listNodes(group).filter((node) => targets.includes(node)))
    .filter((nodes) => nodes.length > 0);
  const others = listNodes(services).filter((node) => !targets.includes(node));
  return [
    `targets: ${groups.map((nodes) => nodes.join(' ')).join(', ')}`,
    ...(hasClient && clientNodes.length < targets.length
      ? [`the client's "node" is ${clientNodes.join(' or ')}`]
      : []),
    ...(others.length > 0 ? [`not covered: ${others.join(' ')}`] : []),
  ].join('; ');
}

function saveUnitLogs(
  dir: string,
  { cluster }: ServiceHost,
  { layout }: CheckedService,
  redactor: Redactor,
  context: Context,
): Promise<void> {
  return writeUnitLogs(
    dir,
    cluster,
    context.environment,
    (node) => listWatchedUnits(layout, node),
    redactor,
  ).catch((error: unknown) =>
    printErr(context, `warning: cannot save the logs of ${layout.unit}: ${errorMessage(error)}\n`),
  );
}

function createRecovery(
  host: ServiceHost,
  command: ClientCommand,
  announce: (text: string) => void,
): (signal: AbortSignal) => Promise<void> {
  return (signal) => {
    announce('running the recovery command, because the service has not recovered by itself');
    // A rerun replaces `host.cluster`.
    return runRecoveryCommand(host.cluster, command, signal);
  };
}

function requireAddresses({ addresses, layout }: CheckedService, { cluster }: ServiceHost): void {
  if (Object.keys(addresses).length > 0) return;
  throw new ClusterError(
    'E_CONFIG',
    `the client cannot reach ${layout.unit}, because no node publishes a port`,
    {
      remedies: [
        cluster.plan.compose === undefined
          ? "add the service's port to the cluster file, as in publish: [worker=8000]"
          : "add the service's port to the Compose file, as in expose: [8000]",
      ],
    },
  );
}
