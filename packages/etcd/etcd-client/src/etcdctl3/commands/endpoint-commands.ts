// Commands that query each endpoint separately (health, status, hashkv and defrag), plus the alarm
// commands and move-leader.
import { failures, rpcs } from '@corral/v3-protocol';
import { isEtcd3Failure } from '../../v3/errors.js';
import type { ResponseOf } from '../../v3/caller.js';
import { parseEndpoint } from '../cli/connection-settings.js';
import type { Endpoint } from '../cli/connection-settings.js';
import { errorText } from '../../command-line/error-text.js';
import { ExitError, badArguments } from '../cli/exit-error.js';
import type { CommandContext } from '../cli/context.js';
import { fieldLine, headerFields, messageRenderers, tableRenderers } from '../cli/printer.js';
import { parseMemberId, requireSingleArg } from '../cli/flags.js';
import { goJson, goJsonString } from '../go-format/go-json.js';
import { formatGoDuration, formatSize } from '../go-format/go-text.js';

/** Returns the configured endpoints. With --cluster, returns the client URLs of all members instead. */
async function targetEndpoints(context: CommandContext): Promise<readonly Endpoint[]> {
  const { flags, caller, endpoints, callOptions } = context;
  if (!flags.bool('cluster')) return endpoints;
  const { members } = await caller.call('memberList', {}, callOptions).catch((error: unknown) => {
    const reason = errorText(error);
    throw new ExitError(
      'error',
      `failed to fetch endpoints from etcd cluster member list: ${reason}`,
    );
  });
  return members.flatMap(({ clientUrls }) =>
    clientUrls.flatMap((url) => parseEndpoint(url, flags)),
  );
}

type EndpointHealth = {
  readonly endpoint: string;
  readonly health: boolean;
  readonly took: string;
  readonly error: string;
};

export async function runEndpointHealth(context: CommandContext): Promise<void> {
  const { format, io, show } = context;
  const endpoints = await targetEndpoints(context);
  const results = await Promise.all(endpoints.map((endpoint) => checkHealth(context, endpoint)));
  if (format === 'simple') {
    for (const { endpoint, error, took } of results) {
      const status =
        error === ''
          ? `healthy: successfully committed proposal: took = ${took}`
          : `unhealthy: failed to commit proposal: ${error}`;
      io.stderr(`${endpoint} is ${status}\n`);
    }
  } else {
    const rows = results.map(({ endpoint, health, took, error }) => {
      return [endpoint, String(health), took, error];
    });
    show({
      table: tableRenderers(['endpoint', 'health', 'took', 'error'], rows).table,
      fields: () =>
        results
          .map(({ endpoint, health, took, error }) => {
            const unquotedFields = `"Took" : ${took}\n"Error" : ${error}\n\n`;
            return fieldLine('Endpoint', endpoint) + fieldLine('Health', health) + unquotedFields;
          })
          .join(''),
      json: () => {
        const list = results.map(({ error, ...fields }) =>
          error === '' ? fields : { ...fields, error },
        );
        return `${JSON.stringify(list)}\n`;
      },
    });
  }
  if (results.some(({ health }) => !health)) throw new ExitError('error', 'unhealthy cluster');
}

/** An endpoint is healthy if it serves a quorum read and has no active alarm. */
async function checkHealth(context: CommandContext, endpoint: Endpoint): Promise<EndpointHealth> {
  const { callOptions } = context;
  const caller = context.callerForEndpoint(endpoint);
  const startedAt = caller.clock.now();
  let error = '';
  try {
    await caller.call('range', { key: 'health' }, callOptions).catch((readError: unknown) => {
      // The server checks permissions only after it has reached a quorum, so "permission denied"
      // also proves health.
      if (!isEtcd3Failure(readError, failures.permissionDenied)) throw readError;
    });
    const { alarms } = await caller.call('alarm', {}, callOptions);
    const names = alarms.map(({ alarm }) => alarmNames[alarm] ?? alarm);
    if (names.length > 0) error = `Active Alarm(s): ${names.join(', ')}`;
  } catch (cause) {
    error = errorText(cause);
  }
  const took = formatGoDuration(caller.clock.now() - startedAt);
  return { endpoint: endpoint.name, health: error === '', took, error };
}

/** Queries the endpoints sequentially. `describeFailure` returns the message for an endpoint that fails. */
async function queryEachEndpoint<T>(
  context: CommandContext,
  query: (endpoint: Endpoint) => Promise<T>,
  describeFailure: (endpoint: string) => string,
): Promise<{ readonly results: readonly T[]; readonly failure: string | undefined }> {
  const results: T[] = [];
  let failure: string | undefined;
  for (const endpoint of await targetEndpoints(context)) {
    try {
      results.push(await query(endpoint));
    } catch (error) {
      failure = errorText(error);
      context.io.stderr(`${describeFailure(endpoint.name)} (${failure})\n`);
    }
  }
  return { results, failure };
}

export async function runEndpointStatus(context: CommandContext): Promise<void> {
  const { callOptions, show } = context;
  const { results, failure } = await queryEachEndpoint(
    context,
    async (endpoint) => ({
      endpoint: endpoint.name,
      status: await context.callerForEndpoint(endpoint).call('status', {}, callOptions),
    }),
    (endpoint) => `Failed to get the status of endpoint ${endpoint}`,
  );
  const rows = results.map(({ endpoint, status }) => [endpoint, ...statusCells(status)]);
  show({
    ...tableRenderers(['endpoint', ...statusHeaders], rows),
    fields: () =>
      results.map(({ endpoint, status }) => `${statusFields(status, endpoint)}\n`).join(''),
    json: () =>
      jsonArray(results, ({ endpoint, status }) => {
        return `{"Endpoint":${goJsonString(endpoint)},"Status":${goJson(rpcs.status.response, status)}}`;
      }),
  });
  if (failure !== undefined) throw new ExitError('error');
}

const statusHeaders = [
  'ID',
  'version',
  'storage version',
  'db size',
  'in use',
  'percentage not in use',
  'quota',
  'is leader',
  'is learner',
  'raft term',
  'raft index',
  'raft applied index',
  'errors',
  'downgrade target version',
  'downgrade enabled',
];

function statusCells(status: ResponseOf<'status'>): readonly string[] {
  const { dbSize, dbSizeInUse, dbSizeQuota, downgradeInfo } = status;
  return [
    (status.header?.memberId ?? 0n).toString(16),
    status.version,
    status.storageVersion,
    formatSize(dbSize),
    formatSize(dbSizeInUse),
    `${100 - Math.floor((dbSizeInUse * 100) / (dbSize || 1))}%`,
    // A quota of -1 means no quota. Go's etcdctl treats it as unsigned and prints 2^64 bytes.
    formatSize(dbSizeQuota < 0 ? 2 ** 64 : dbSizeQuota),
    String(status.leader === status.header?.memberId),
    String(status.isLearner),
    String(status.raftTerm),
    String(status.raftIndex),
    String(status.raftAppliedIndex),
    status.errors.join(', '),
    downgradeInfo?.targetVersion ?? '',
    String(downgradeInfo?.enabled ?? false),
  ];
}

function statusFields(status: ResponseOf<'status'>, endpoint: string): string {
  return (
    headerFields(status.header) +
    fieldLine('Version', status.version) +
    fieldLine('StorageVersion', status.storageVersion) +
    fieldLine('DBSize', status.dbSize) +
    fieldLine('DBSizeInUse', status.dbSizeInUse) +
    fieldLine('DBSizeQuota', status.dbSizeQuota) +
    fieldLine('Leader', status.leader) +
    fieldLine('IsLearner', status.isLearner) +
    fieldLine('RaftIndex', status.raftIndex) +
    fieldLine('RaftTerm', status.raftTerm) +
    fieldLine('RaftAppliedIndex', status.raftAppliedIndex) +
    `"Errors" : [${status.errors.join(' ')}]\n` +
    fieldLine('Endpoint', endpoint) +
    fieldLine('DowngradeTargetVersion', status.downgradeInfo?.targetVersion ?? '') +
    fieldLine('DowngradeEnabled', status.downgradeInfo?.enabled ?? false)
  );
}

export async function runEndpointHashKv(context: CommandContext): Promise<void> {
  const { flags, callOptions, show } = context;
  const revision = flags.int('rev');
  const { results, failure } = await queryEachEndpoint(
    context,
    async (endpoint) => ({
      endpoint: endpoint.name,
      hash: await context.callerForEndpoint(endpoint).call('hashKv', { revision }, callOptions),
    }),
    (endpoint) => `Failed to get the hash of endpoint ${endpoint}`,
  );
  show({
    ...tableRenderers(
      ['endpoint', 'hash', 'hash_revision'],
      results.map(({ endpoint, hash }) => [endpoint, String(hash.hash), String(hash.hashRevision)]),
    ),
    fields: () =>
      results
        .map(({ endpoint, hash }) => {
          const hashFields = fieldLine('Endpoint', endpoint) + fieldLine('Hash', hash.hash);
          const revision = fieldLine('HashRevision', hash.hashRevision);
          return `${headerFields(hash.header)}${hashFields}${revision}\n`;
        })
        .join(''),
    json: () =>
      jsonArray(results, ({ endpoint, hash }) => {
        return `{"Endpoint":${goJsonString(endpoint)},"HashKV":${goJson(rpcs.hashKv.response, hash)}}`;
      }),
  });
  if (failure !== undefined) throw new ExitError('error', failure);
}

function jsonArray<T>(elements: readonly T[], toJson: (element: T) => string): string {
  return `[${elements.map(toJson).join(',')}]\n`;
}

export async function runDefrag(context: CommandContext): Promise<void> {
  if (context.flags.text('data-dir') !== '') {
    const advice = 'omit --data-dir to defragment a running member';
    throw new ExitError('badFeature', `this etcdctl cannot defragment a data directory: ${advice}`);
  }
  const { failure } = await queryEachEndpoint(
    context,
    async (endpoint) => {
      await context.callerForEndpoint(endpoint).call('defragment', {}, context.callOptions);
      context.print(`Finished defragmenting etcd member[${endpoint.name}]\n`);
    },
    (endpoint) => `Failed to defragment etcd member[${endpoint}]`,
  );
  if (failure !== undefined) throw new ExitError('error');
}

const alarmNames = ['NONE', 'NOSPACE', 'CORRUPT'];

export async function runAlarmList(context: CommandContext): Promise<void> {
  if (context.args.length > 0) throw badArguments('alarm list command accepts no arguments');
  showAlarms(context, await context.caller.call('alarm', {}, context.callOptions));
}

/** Disarms each active alarm with a separate request. */
export async function runAlarmDisarm(context: CommandContext): Promise<void> {
  const { args, caller, callOptions } = context;
  if (args.length > 0) throw badArguments('alarm disarm command accepts no arguments');
  const response = await caller.call('alarm', {}, callOptions);
  const alarms = [];
  for (const alarm of response.alarms) {
    alarms.push(...(await caller.call('alarm', { ...alarm, action: 2 }, callOptions)).alarms);
  }
  showAlarms(context, { ...response, alarms });
}

function showAlarms({ show }: CommandContext, response: ResponseOf<'alarm'>): void {
  const { alarms, header } = response;
  show({
    simple: () =>
      alarms
        .map(({ memberId, alarm }) => `memberID:${memberId} alarm:${alarmNames[alarm] ?? alarm} \n`)
        .join(''),
    fields: () =>
      headerFields(header) +
      alarms
        .map(({ memberId, alarm }) => {
          return `${fieldLine('MemberID', memberId)}"AlarmType" : ${alarmNames[alarm] ?? alarm}\n\n`;
        })
        .join(''),
    ...messageRenderers(rpcs.alarm.response, response),
  });
}

/**
 * Returns the leader's advertised client URLs. The endpoints that Corral sets may not include them:
 * those may belong to a proxy, or to members that are down.
 */
async function leaderEndpoints({
  flags,
  caller,
  callOptions,
}: CommandContext): Promise<readonly Endpoint[]> {
  const { members } = await caller.call('memberList', { linearizable: true }, callOptions);
  const { leader } = await caller.call('status', {}, callOptions);
  const urls = members.find(({ id }) => id === leader)?.clientUrls ?? [];
  return urls.flatMap((url) => parseEndpoint(url, flags));
}

export async function runMoveLeader(context: CommandContext): Promise<void> {
  const { args, callOptions, show } = context;
  const arg = requireSingleArg(args, 'move-leader command needs 1 argument');
  const targetId = parseMemberId(arg, (reason) => reason);
  const endpoints = context.hasCorralEndpoints ? await leaderEndpoints(context) : context.endpoints;
  for (const endpoint of endpoints) {
    const caller = context.callerForEndpoint(endpoint);
    const { header, leader } = await caller.call('status', {}, callOptions);
    if (header?.memberId !== leader) continue;
    const response = await caller.call('moveLeader', { targetId }, callOptions);
    const [from, to] = [leader, targetId].map((id) => id.toString(16));
    show({
      simple: () => `Leadership transferred from ${from} to ${to}\n`,
      ...messageRenderers(rpcs.moveLeader.response, response),
    });
    return;
  }
  const names = endpoints.map(({ name }) => name).join(' ');
  throw badArguments(`no leader endpoint given at [${names}]`);
}
