// Reads the options of `corral check run --client`, and formats them again for the command that replays it.
import { validateCheckOptions } from '@corral/check/check';
import { parseProbe, serviceFaultKinds, serviceWorkloadNames } from '@corral/check/service';
import type { HttpProbe, ServiceCheckOptions } from '@corral/check/service';
import { shellQuote } from '@corral/kit';
import { readChoice, readDuration } from '../../options/options.js';
import { UsageError } from '../../render/error.js';
import { externalOnlyOptions } from './target.js';
import type { CheckFlags, CheckParams } from './target.js';

export type ServiceParams = Omit<ServiceCheckOptions, 'client'> & {
  /** Empty in a check with a client. */
  readonly probes: readonly HttpProbe[];
};

const serviceOnlyOptions = [
  'unit',
  'config',
  'compose',
  'keepPorts',
  'corrupt',
  'recoveryTime',
  'recoveryCommand',
  'requestTimeout',
] as const;

/** In requests per second. Without a limit, the clients would starve the service on a small machine. */
const defaultRate = 200;
/** A probe may render a whole page, and only has to notice an outage. */
const defaultProbeRate = 20;
/** The rate for the few seconds in which a check counts failed probes, unless the user has set one. */
const probeBurstRate = 150;

/** Throws UsageError if a check of etcd has an option that needs `--client`. */
export function rejectServiceOptions(flags: CheckFlags): void {
  rejectOptions(
    flags,
    serviceOnlyOptions,
    'applies only to a check of your own service: add --client COMMAND or --probe URL',
  );
}

export function readServiceParams(
  { seed, timeMs, clients, schedule, rate: requestedRate }: Omit<CheckParams, 'workload' | 'api'>,
  flags: CheckFlags,
): ServiceParams {
  rejectOptions(
    flags,
    ['endpoints', 'api', 'loseQuorum', ...externalOnlyOptions],
    `applies only to a check of etcd, and cannot be used with ${flags.probe === undefined ? '--client' : '--probe'}`,
  );
  if (flags.probe !== undefined)
    rejectOptions(
      flags,
      ['client', 'workload'],
      'cannot be used with --probe, which checks no data',
    );
  const rate = requestedRate ?? (flags.probe === undefined ? defaultRate : defaultProbeRate);
  const { workload = 'set', faults, corrupt } = flags;
  validateCheckOptions({ timeMs, rate, clients });
  return {
    workload: readChoice('--workload', workload, serviceWorkloadNames),
    probes: (flags.probe ?? []).map(parseProbe),
    seed,
    forMs: timeMs,
    runsAllSituations: flags.time === undefined,
    clients,
    rate,
    burstRate:
      flags.probe !== undefined && requestedRate === undefined ? probeBurstRate : undefined,
    faults:
      faults === 'none'
        ? []
        : faults?.split(',').map((name) => readChoice('--faults', name, serviceFaultKinds)),
    corrupt,
    schedule,
    recoveryMs: readTimeLimit('--recovery-time', flags.recoveryTime),
    requestTimeoutMs: readTimeLimit('--request-timeout', flags.requestTimeout),
  };
}

function readTimeLimit(option: string, text: string | undefined): number | undefined {
  if (text === undefined) return undefined;
  const limitMs = readDuration(option, text);
  if (limitMs === 0) throw new UsageError(`${option} must be longer than 0s`);
  return limitMs;
}

/** Omits the options that choose the faults or the cluster. */
export function formatServiceOptions(
  { workload, seed, clients, rate, burstRate, recoveryMs, requestTimeoutMs }: ServiceParams,
  unit: string | undefined,
  { client, probe = [], recoveryCommand }: Pick<CheckFlags, 'client' | 'probe' | 'recoveryCommand'>,
): readonly string[] {
  return [
    ...(client === undefined
      ? probe.map((url) => `--probe ${shellQuote(url)}`)
      : [`--client ${shellQuote(client)}`]),
    ...(unit === undefined ? [] : [`--unit ${shellQuote(unit)}`]),
    ...(client === undefined ? [] : [`--workload ${workload}`]),
    `--seed ${seed} --clients ${clients}`,
    ...(burstRate === undefined ? [`--rate ${rate}`] : []),
    ...(recoveryCommand === undefined ? [] : [`--recovery-command ${shellQuote(recoveryCommand)}`]),
    ...(recoveryMs === undefined ? [] : [`--recovery-time ${recoveryMs}ms`]),
    ...(requestTimeoutMs === undefined ? [] : [`--request-timeout ${requestTimeoutMs}ms`]),
  ];
}

export function rejectOptions(
  flags: CheckFlags,
  names: readonly (keyof CheckFlags)[],
  reason: string,
): void {
  const name = names.find((candidate) => flags[candidate] !== undefined);
  if (name === undefined) return;
  throw new UsageError(`--${name.replaceAll(/[A-Z]/g, '-$&').toLowerCase()} ${reason}`);
}
