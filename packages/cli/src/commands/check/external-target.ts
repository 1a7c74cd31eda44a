// Checks an external cluster. Only the user's `--nemesis` command injects faults.
import { appendFileSync, existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { checkEndpoints, toLimit } from '@corral/check/check';
import type { ExternalCheckInfo } from '@corral/check/check';
import { shellQuote, withUserPath } from '@corral/kit';
import { makeTempDir, removeTempDir } from '@corral/kit/temporary';
import type { Remedy } from '@corral/kit';
import type { Context } from '../../context/context.js';
import { printErr } from '../../context/context.js';
import { UsageError } from '../../render/error.js';
import { pluralize } from '../../render/table.js';
import { readConnectionOptions } from './connection-options.js';
import { evaluateEtcdOutcome } from './results.js';
import { describeUncomparedMembers, joinWithAnd, formatSharedOptions } from './target.js';
import type { CheckParams, CheckFlags, CheckOutput, CheckTarget } from './target.js';

/** Options that conflict with `--endpoints`, each with the reason. */
const conflictingOptions: readonly (readonly [keyof CheckFlags, string])[] = [
  [
    'faults',
    'Corral cannot inject faults into an external cluster; pass your own fault command with --nemesis',
  ],
  ['loseQuorum', 'this option applies to --faults, which needs a Corral cluster'],
  ['fresh', 'this option boots a Corral cluster, but --endpoints selects an external cluster'],
  ['name', 'this option selects a Corral cluster, but --endpoints selects an external cluster'],
  ['central', 'this option applies only to a cluster that the check boots'],
  ['runtime', 'this option applies only to a cluster that the check boots'],
  ['store', 'this option applies only to a cluster that the check boots'],
];

export async function createExternalTarget(
  params: CheckParams,
  flags: CheckFlags,
  context: Context,
  { progress, dir, redactor }: CheckOutput,
): Promise<CheckTarget> {
  const conflict = conflictingOptions.find(([option]) => flags[option] !== undefined);
  if (conflict !== undefined)
    throw new UsageError(
      `--endpoints with --${conflict[0].replace(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`)}: ${conflict[1]}`,
    );
  const { api, ...checkParams } = params;
  const connectionOptions = { ...(await readConnectionOptions(flags, context)), api };
  redactor.addSecret(connectionOptions.password ?? '');
  const { signal, environment } = context;
  const nemesis = flags.nemesis;
  return {
    async run() {
      let clusterInfo: ExternalCheckInfo | undefined;
      // The nemesis writes outside the results, so that a killed check leaves no secrets there.
      const logDir = makeTempDir();
      const log = join(logDir, 'nemesis.log');
      const savedLog = join(dir, 'nemesis.log');
      const options = {
        ...checkParams,
        signal,
        onProgress: progress.on,
        nemesis:
          nemesis === undefined
            ? undefined
            : {
                command: nemesis,
                log,
                savedLog,
                folder: context.folder,
                environment: withUserPath(environment),
              },
      };
      const run = await checkEndpoints(connectionOptions, options, (info) => {
        clusterInfo = info;
        const healCommand = nemesis === undefined ? '' : (`${nemesis} stop; ` as const);
        context.onLeave({
          undoing: `${nemesis === undefined ? 'Checking' : 'Running the final "stop", checking'} the history and deleting the test keys`,
          hint: `to clean up manually: ${healCommand}${cleanupCommand(info)}`,
        });
        if (flags.quiet !== true) printErr(context, describeCheck(info, params, nemesis));
      }).finally(async () => {
        if (existsSync(log)) appendFileSync(savedLog, redactor.redactBytes(readFileSync(log)));
        await removeTempDir(logDir);
      });
      if (run.left !== undefined && clusterInfo !== undefined) {
        printErr(context, `${run.left.message}\n    fix     ${cleanupCommand(clusterInfo)}\n`);
      }
      const workload = clusterInfo?.workload ?? [];
      const replayCommand = formatReproduceCommand(workload, params, flags);
      const loginNote =
        connectionOptions.username === undefined ? '' : ' # with ETCDCTL_USER and ETCDCTL_PASSWORD';
      const outcome = {
        ...run,
        histories: [run.history],
        workload,
        gaps: [
          toLimit('crashes', 'the logs of an external cluster are not read'),
          ...describeUncomparedMembers(clusterInfo?.unasked ?? [], 'not in --endpoints'),
        ],
        replayCommand,
        reproduceCommand: params.schedule === undefined ? replayCommand + loginNote : undefined,
      };
      return evaluateEtcdOutcome(outcome, params.seed);
    },
  };
}

function describeCheck(
  { folder: keyPrefix, api, version, members, unasked: unlistedMembers, rate }: ExternalCheckInfo,
  params: CheckParams,
  nemesis: string | undefined,
): string {
  const time = `${params.timeMs / 1_000} s`;
  const names = members.map(({ name }) => name);
  const unlistedNote =
    unlistedMembers.length === 0 ? '' : `; not in --endpoints: ${joinWithAnd(unlistedMembers)}`;
  return [
    `writing only under ${keyPrefix}; these keys are deleted at the end`,
    `${pluralize(members.length, 'member')}: ${names.join(' ')}${unlistedNote} · etcd ${version} · ${api} API`,
    `seed ${params.seed}`,
    nemesis === undefined
      ? `running the workload for ${time} at ${rate} requests per second, without faults`
      : `running the workload for ${time} at ${rate} requests per second; "${nemesis} start" injects each fault and "${nemesis} stop" heals it`,
    '',
  ].join('\n');
}

type CleanupCommand =
  `ETCDCTL_API=${'2 etcdctl rm --recursive' | '3 etcdctl del --prefix'} ${string}`;

function cleanupCommand({ api, folder: keyPrefix }: ExternalCheckInfo): CleanupCommand {
  return api === 'v3'
    ? `ETCDCTL_API=3 etcdctl del --prefix ${keyPrefix}/`
    : `ETCDCTL_API=2 etcdctl rm --recursive ${keyPrefix}`;
}

/**
 * Formats the command line that repeats this check. Omits the user and password, which must not appear in a
 * report.
 */
function formatReproduceCommand(
  workload: ExternalCheckInfo['workload'],
  params: CheckParams,
  flags: CheckFlags,
): string {
  const option = (name: string, value: string | undefined): readonly string[] =>
    value === undefined ? [] : [`--${name} ${shellQuote(value)}`];
  return [
    `corral check run --endpoints ${shellQuote(flags.endpoints ?? '')} --workload ${workload.join(',')}` satisfies Remedy,
    ...formatSharedOptions(params, flags.time),
    ...option('nemesis', flags.nemesis),
    ...option('api', params.api),
    ...option('prefix', flags.prefix),
    ...option('cacert', flags.cacert),
    ...option('cert', flags.cert),
    ...option('key', flags.key),
  ].join(' ');
}
