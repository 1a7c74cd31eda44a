// Status routes: machines, stats, version, health, debug variables, metrics and log level.
import { readFile } from 'node:fs/promises';
import type { IncomingMessage, ServerResponse } from 'node:http';
import { formatGoDuration } from '@corral/kit';
import type { Clock } from '@corral/kit';
import { readBody } from '@corral/server-kit';
import type { RootAuthorizer } from '../../../auth/authorizer.js';
import type { Backend } from '../../../member/common/backend.js';
import { requireRoot } from '../auth/auth-routes.js';
import type { HttpMetrics } from '../http/http-metrics.js';
import { getFieldIgnoringCase, toGoJson } from '../encoding/json.js';
import { renderTime } from '../encoding/render.js';
import {
  plainTextType,
  sendMessage,
  sendMethodNotAllowed,
  sendPlainError,
  sendText,
} from '../http/responses.js';
import { storageVersion } from '../../../config/version.js';
import type { HealthResult, V3Routes } from '../http/v3-service.js';

export type StatusOptions = {
  readonly backend: Backend;
  readonly gate: RootAuthorizer;
  readonly clock: Clock;
  readonly commandLine: readonly string[];
  readonly metrics: HttpMetrics;
  readonly v3?: V3Routes | undefined;
};

const healthTimeoutMs = 1_000;
const jsonHeaders = ['Content-Type', 'application/json'];

/** Handles the request and returns true if `path` is a status route. Otherwise returns false. */
export async function handleStatus(
  options: StatusOptions,
  request: IncomingMessage,
  response: ServerResponse,
  path: string,
  query: string,
): Promise<boolean> {
  const { backend, v3 } = options;
  const health = v3?.health(path, query);
  if (health !== undefined) {
    if (!requireMethod(request, response, ['GET'])) return true;
    const healthResult = await health;
    if (path === '/health') sendHealth(options, response, healthResult);
    else sendHealthChecks(response, healthResult);
    return true;
  }
  switch (path) {
    case '/v2/machines':
      if (!requireMethod(request, response, ['GET', 'HEAD'])) return true;
      sendText(response, 200, ['Content-Type', plainTextType], formatMachines(backend));
      return true;
    case '/v2/stats/self':
      if (requireMethod(request, response, ['GET']))
        sendText(response, 200, [...jsonHeaders], renderSelfStats(options));
      return true;
    case '/v2/stats/leader':
      if (requireMethod(request, response, ['GET'])) handleLeaderStats(backend, response);
      return true;
    case '/v2/stats/store':
      if (requireMethod(request, response, ['GET'])) {
        sendText(response, 200, [...jsonHeaders], toGoJson(backend.store.stats()));
      }
      return true;
    case '/version':
      if (requireMethod(request, response, ['GET'])) handleVersion(backend, response);
      return true;
    case '/health':
      if (requireMethod(request, response, ['GET'])) await handleHealth(options, response);
      return true;
    case '/debug/vars': {
      if (!requireMethod(request, response, ['GET'])) return true;
      const headers = ['Content-Type', 'application/json; charset=utf-8'];
      sendText(response, 200, headers, await renderDebugVars(options));
      return true;
    }
    case '/metrics': {
      const headers = ['Content-Type', 'text/plain; version=0.0.4'];
      const v3Metrics = v3?.metrics() ?? [];
      sendText(response, 200, headers, await options.metrics.render(backend, v3Metrics));
      return true;
    }
    case '/config/local/log':
      await handleLogLevel(options, request, response);
      return true;
    default:
      return false;
  }
}

export function handleVersion(backend: Backend, response: ServerResponse): void {
  const { server, cluster } = backend.versions;
  const versions = { etcdserver: server, etcdcluster: cluster ?? 'not_decided' };
  const storage = cluster === undefined ? 'unknown' : storageVersion;
  // etcd 2 reports no storage version.
  const body = toGoJson(server.startsWith('2.') ? versions : { ...versions, storage });
  sendText(response, 200, [...jsonHeaders], body);
}

function formatMachines(backend: Backend): string {
  const urls = backend.members().flatMap((member) => member.clientUrls);
  return urls.sort().join(', ');
}

function requireMethod(
  request: IncomingMessage,
  response: ServerResponse,
  methods: readonly string[],
): boolean {
  if (methods.includes(request.method ?? '')) return true;
  sendMethodNotAllowed(response, methods.join(','));
  return false;
}

function renderSelfStats({ backend, clock }: StatusOptions): string {
  const stats = backend.selfStats();
  const { leaderId, role } = backend.raft;
  const { leaderSince } = stats;
  const leaderInfo =
    leaderId === undefined || leaderSince === undefined
      ? { leader: '', uptime: '0s', startTime: '0001-01-01T00:00:00Z' }
      : {
          leader: leaderId,
          uptime: formatGoDuration(clock.wallTime() - leaderSince),
          startTime: renderTime(leaderSince),
        };
  const omitZero = (value: number): number | undefined => (value === 0 ? undefined : value);
  return toGoJson({
    name: stats.name,
    id: stats.id,
    state:
      role === 'leader' ? 'StateLeader' : role === 'candidate' ? 'StateCandidate' : 'StateFollower',
    startTime: renderTime(stats.startTime),
    leaderInfo,
    recvAppendRequestCnt: stats.recvAppendRequestCnt,
    recvPkgRate: omitZero(stats.recvPkgRate),
    recvBandwidthRate: omitZero(stats.recvBandwidthRate),
    sendAppendRequestCnt: stats.sendAppendRequestCnt,
    sendPkgRate: omitZero(stats.sendPkgRate),
    sendBandwidthRate: omitZero(stats.sendBandwidthRate),
  });
}

function handleLeaderStats(backend: Backend, response: ServerResponse): void {
  if (backend.raft.role !== 'leader') {
    sendMessage(response, undefined, 403, 'not current leader');
    return;
  }
  const followers = backend
    .followerStats()
    .map(({ id, latency, counts }) => [id, { latency, counts }]);
  const body = toGoJson({
    leader: backend.memberId,
    followers: Object.fromEntries(followers) as Record<string, unknown>,
  });
  sendText(response, 200, [...jsonHeaders], body);
}

async function handleHealth(options: StatusOptions, response: ServerResponse): Promise<void> {
  const { backend, clock } = options;
  const timeoutController = new AbortController();
  const timeout = clock
    .sleep(healthTimeoutMs, { signal: timeoutController.signal })
    .then(() => false)
    .catch(() => false);
  // Report unhealthy until the member has published its name and client URLs to the cluster,
  // because etcd serves no requests before that.
  const barrier = backend.readBarrier().then((outcome) => outcome.ok && backend.isPublished);
  const healthy = await Promise.race([barrier, timeout]);
  timeoutController.abort();
  sendHealth(options, response, { isHealthy: healthy, body: `{"health":"${healthy}"}` });
}

/** Sends the result of /livez or /readyz as plain text, with content sniffing disabled. */
function sendHealthChecks(response: ServerResponse, { isHealthy, body }: HealthResult): void {
  sendPlainError(response, isHealthy ? 200 : 503, isHealthy ? body : `${body}\n`);
}

function sendHealth(
  { metrics }: StatusOptions,
  response: ServerResponse,
  { isHealthy, body }: HealthResult,
): void {
  metrics.recordHealthCheck(isHealthy);
  if (isHealthy) sendText(response, 200, ['Content-Type', plainTextType], body);
  else sendPlainError(response, 503, `${body}\n`);
}

async function renderDebugVars({ backend, commandLine }: StatusOptions): Promise<string> {
  const lines = [
    `"cmdline": ${toGoJson(commandLine)}`,
    `"file_descriptor_limit": ${await fileDescriptorLimit()}`,
    `"memstats": ${toGoJson(process.memoryUsage())}`,
    `"raft.status": ${toGoJson(backend.raftStatus())}`,
  ];
  return `{\n${lines.join(',\n')}\n}\n`;
}

/** Reads the open file limit from /proc (see proc(5)). Returns 0 if it is not available. */
async function fileDescriptorLimit(): Promise<number> {
  const limits = await readFile('/proc/self/limits', 'utf8').catch(() => '');
  return Number(/^Max open files\s+(\d+)/m.exec(limits)?.[1] ?? 0);
}

async function handleLogLevel(
  { backend, gate }: StatusOptions,
  request: IncomingMessage,
  response: ServerResponse,
): Promise<void> {
  if (!requireMethod(request, response, ['PUT'])) return;
  if (!(await requireRoot(gate, request, response))) return;
  const body = await readBody(request, 64 * 1024);
  const level = parseLevel(body?.toString('utf8') ?? '');
  if (level === undefined) {
    sendMessage(response, undefined, 400, 'Invalid json body');
    return;
  }
  const logLevel = logLevels.get(level.toUpperCase());
  if (logLevel === undefined) {
    sendMessage(response, undefined, 400, `Invalid log level ${level}`);
    return;
  }
  backend.setLogLevel(logLevel);
  response.writeHead(204);
  response.end();
}

/**
 * Parses `{"Level":"…"}`. Returns '' if the field is missing, and undefined if Go's decoder would
 * reject the text.
 */
function parseLevel(text: string): string | undefined {
  let parsed: unknown;
  try {
    parsed = JSON.parse(text);
  } catch {
    return undefined;
  }
  if (typeof parsed !== 'object' || Array.isArray(parsed)) return undefined;
  const level = getFieldIgnoringCase(parsed, 'Level') ?? '';
  return typeof level === 'string' ? level : undefined;
}

const logLevels: ReadonlyMap<string, 'debug' | 'info' | 'warn' | 'error'> = new Map([
  ['CRITICAL', 'error'],
  ['ERROR', 'error'],
  ['WARNING', 'warn'],
  ['NOTICE', 'info'],
  ['INFO', 'info'],
  ['DEBUG', 'debug'],
  ['TRACE', 'debug'],
]);
