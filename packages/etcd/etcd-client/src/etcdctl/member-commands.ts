// The `member` and `cluster-health` commands.
import { errorMessage, systemClock, systemErrorCode } from '@corral/kit';
import { parseJson } from '../responses.js';
import { ClientError } from '../errors.js';
import type { MemberInfo } from '../members.js';
import { HttpTransport } from '../http-transport.js';
import type { HttpResult } from '../http-transport.js';
import { unavailableReason } from './unavailable.js';
import { EtcdctlExitError, rejectArgs, formatServerError } from './context.js';
import type { CommandContext } from './context.js';

const healthIntervalMs = 10_000;
const healthTimeoutMs = 2_000;

export async function runMember(context: CommandContext): Promise<number> {
  const { parsed, client, stdout, callOptions } = context;
  const { args } = parsed;
  try {
    switch (parsed.command) {
      case 'member list':
        return await listMembers(context);
      case 'member add': {
        const [name, peerUrl, extra] = args;
        if (name === undefined || peerUrl === undefined || extra !== undefined) {
          throw new EtcdctlExitError(1, 'Provide a name and a single member peerURL\n');
        }
        const added = await client.members.add([peerUrl], callOptions());
        const members = await client.members.list(callOptions());
        const cluster = members.flatMap((member) => {
          const memberName = member.id === added.id ? name : member.name;
          return member.peerUrls.map((url) => `${memberName}=${url}`);
        });
        stdout(
          `Added member named ${name} with ID ${added.id} to cluster\n\nETCD_NAME="${name}"\n` +
            `ETCD_INITIAL_CLUSTER="${cluster.join(',')}"\nETCD_INITIAL_CLUSTER_STATE="existing"\n`,
        );
        return 0;
      }
      case 'member remove': {
        const [id, extra] = args;
        if (id === undefined || extra !== undefined) {
          throw new EtcdctlExitError(1, 'Provide a single member ID\n');
        }
        await requireMember(context, id);
        await client.members.remove(id, callOptions());
        stdout(`Removed member ${id} from cluster\n`);
        return 0;
      }
      case 'member update': {
        const [id, urls, extra] = args;
        if (id === undefined || urls === undefined || extra !== undefined) {
          const text =
            'Provide an ID and a list of comma separated peerURL (0xabcd http://example.com,http://example1.com)\n';
          throw new EtcdctlExitError(1, text);
        }
        await client.members.update(id, urls.split(','), callOptions());
        stdout(`Updated member with ID ${id} in cluster\n`);
        return 0;
      }
      default:
        throw new EtcdctlExitError(1, `No help topic for '${parsed.command}'\n`);
    }
  } catch (error) {
    if (!(error instanceof ClientError)) throw error;
    if (error.code === 'E_NO_ENDPOINT')
      throw new EtcdctlExitError(1, `${unavailableReason(error)}\n`);
    throw new EtcdctlExitError(1, formatServerError(error));
  }
}

async function listMembers({
  client,
  parsed,
  stdout,
  callOptions,
}: CommandContext): Promise<number> {
  rejectArgs(parsed);
  const members = await client.members.list(callOptions());
  const leader = await client.members.leader(callOptions());
  if (leader === undefined)
    throw new EtcdctlExitError(1, 'Failed to get leader:  During election\n');
  for (const { id, name, peerUrls, clientUrls } of members) {
    const peers = `peerURLs=${peerUrls.join(',')}`;
    const details = `name=${name} ${peers} clientURLs=${clientUrls.join(',')} isLeader=${String(id === leader.id)}`;
    stdout(name === '' ? `${id}[unstarted]: ${peers}\n` : `${id}: ${details}\n`);
  }
  return 0;
}

/** Throws `EtcdctlExitError` if no member has this ID, with a hint if `id` is a member's name. */
async function requireMember({ client, callOptions }: CommandContext, id: string): Promise<void> {
  const members = await client.members.list(callOptions());
  if (members.some((member) => member.id === id)) return;
  const memberWithName = members.find((member) => member.name === id);
  const hint =
    memberWithName === undefined
      ? ''
      : `Found a member named ${id}; if this is correct, please use its ID, eg:\n` +
        `\tetcdctl member remove ${memberWithName.id}\n` +
        'For more details, read the documentation at https://github.com/etcd-io/etcd/blob/master/' +
        'Documentation/runtime-configuration.md#remove-a-member\n\n';
  throw new EtcdctlExitError(
    1,
    `${hint}Couldn't find a member in the cluster with an ID of ${id}.\n`,
  );
}

/** Exits with 0 if every member is healthy, and with 5 otherwise. */
export async function runClusterHealth(context: CommandContext): Promise<number> {
  const { client, parsed, stdout, signal } = context;
  context.trace(`Cluster-Endpoints: ${client.endpoints.join(', ')}\n`);
  const forever = parsed.flags.has('forever');
  for (;;) {
    const members = await client.members.list({ signal }).catch((error: unknown) => {
      stdout('cluster may be unhealthy: failed to list members\n');
      throw error;
    });
    const healthy: boolean[] = [];
    for (const member of members) healthy.push(await checkMember(member, members, context));
    const healthyCount = healthy.filter((isHealthy) => isHealthy).length;
    const verdict =
      healthyCount === members.length ? 'healthy' : healthyCount > 0 ? 'degraded' : 'unavailable';
    stdout(`cluster is ${verdict}\n`);
    if (!forever) return verdict === 'healthy' ? 0 : 5;
    stdout('\nnext check after 10 second...\n\n');
    await systemClock.sleep(healthIntervalMs, { signal }).catch(() => undefined);
    if (signal.aborted) return 0;
  }
}

async function checkMember(
  member: MemberInfo,
  members: readonly MemberInfo[],
  { stdout, connection }: CommandContext,
): Promise<boolean> {
  const { id, clientUrls } = member;
  if (clientUrls.length === 0) {
    stdout(`member ${id} is unreachable: no available published client urls\n`);
    return false;
  }
  const connections = new HttpTransport(connection);
  try {
    for (const url of clientUrls) {
      const request = { method: 'GET', path: '/health', timeoutMs: healthTimeoutMs } as const;
      const result = await connections.exchange(url, request);
      if (!result.ok) {
        const reason = errorMessage(result.failure.error);
        stdout(`failed to check the health of member ${id} on ${url}: ${reason}\n`);
        continue;
      }
      // Servers report health as either a string or a boolean.
      const health = parseJson(result.answer.body)?.['health'];
      const healthy = health === 'true' || health === true;
      const responderId = healthy
        ? await findMemberRespondingInstead(member, url, members, connections)
        : undefined;
      if (responderId !== undefined) {
        stdout(`member ${id} is unreachable: member ${responderId} responds on ${url}\n`);
        return false;
      }
      const status = healthy ? 'healthy' : 'unhealthy';
      stdout(`member ${id} is ${status}: got ${status} result from ${url}\n`);
      return healthy;
    }
    stdout(`member ${id} is unreachable: [${clientUrls.join(' ')}] are all unreachable\n`);
    return false;
  } finally {
    connections.close();
  }
}

/**
 * Detects a dead member that looks healthy because another member responds at its client URL, as
 * happens behind a load balancer. Returns the ID of the responding member.
 *
 * A member counts as dead only if all its peer URLs refuse connections. Other errors prove nothing,
 * because a live member may reject our TLS handshake or be unreachable from here.
 */
async function findMemberRespondingInstead(
  { id, peerUrls }: MemberInfo,
  url: string,
  members: readonly MemberInfo[],
  connections: HttpTransport,
): Promise<string | undefined> {
  const get = (endpoint: string, path: string): Promise<HttpResult> =>
    connections.exchange(endpoint, { method: 'GET', path, timeoutMs: healthTimeoutMs });
  const statsResult = await get(url, '/v2/stats/self');
  const responderId = statsResult.ok ? parseJson(statsResult.answer.body)?.['id'] : undefined;
  const responder = members.find((member) => member.id === responderId);
  if (responder === undefined || responder.id === id) return undefined;
  const results = await Promise.all(peerUrls.map((peerUrl) => get(peerUrl, '/version')));
  const isDown = results.every(
    (result) => !result.ok && systemErrorCode(result.failure.error) === 'ECONNREFUSED',
  );
  return isDown ? responder.id : undefined;
}
