// The `fail-next` routes. They inject a fault into an application's next matching request, and
// report whether that has happened. Tests in any language can call them.
import { supportedRequestFaultKinds } from '@corral/cluster';
import type { RequestFaultSpec } from '@corral/cluster';
import { ClusterError } from '@corral/kit';
import type { FastifyInstance } from 'fastify';
import { requireNonNegativeInteger, requireObject } from './actions.js';
import { sendUsageError } from './errors.js';
import type { ClusterSource } from './cluster-source.js';

type FaultKinds = readonly RequestFaultSpec['kind'][];

const waitMsMax = 600_000;
const example = '{"name":"Put /jobs/*","kind":"answer-lost"}';

export function failNextRoutes(
  app: FastifyInstance,
  { requests }: Pick<ClusterSource, 'requests'>,
  kinds: FaultKinds = supportedRequestFaultKinds,
): void {
  app.post('/api/v1/fail-next', ({ body }) => requests.fail(parseFaultRequest(body, kinds)));
  app.delete('/api/v1/fail-next', async () => {
    await requests.forget();
    return null;
  });
  app.get('/api/v1/fail-next/:id', async ({ params, query }, reply) => {
    const { id } = params as { readonly id: string };
    const waitMs = parseWaitMs((query as { readonly waitMs?: unknown }).waitMs);
    const controller = new AbortController();
    reply.raw.once('close', () => controller.abort());
    const fault = /^\d{1,15}$/.test(id)
      ? await requests.look(Number(id), { waitMs, signal: controller.signal })
      : undefined;
    if (fault !== undefined) return fault;
    return sendUsageError(
      reply,
      404,
      `no request fault has the ID ${id}: use the ID that POST fail-next returned`,
    );
  });
}

function parseFaultRequest(body: unknown, kinds: FaultKinds): RequestFaultSpec {
  const { name, kind: requestedKind, count: rawCount = 1 } = requireObject(body, example);
  if (typeof name !== 'string' || name === '') {
    throw new ClusterError('E_CONFIG', `"name" must be a request name, as in ${example}`);
  }
  const kind = kinds.find((candidate) => candidate === requestedKind);
  if (kind === undefined) {
    throw new ClusterError('E_CONFIG', `"kind" must be one of ${kinds.join(', ')}`);
  }
  const faultRequest = { name, kind, count: requireNonNegativeInteger('count', rawCount) };
  if (faultRequest.count > 0) return faultRequest;
  throw new ClusterError('E_CONFIG', '"count" must be 1 or more: 1 is the next request');
}

function parseWaitMs(value: unknown = '0'): number {
  const waitMs = typeof value === 'string' && /^\d{1,15}$/.test(value) ? Number(value) : Infinity;
  if (waitMs <= waitMsMax) return waitMs;
  const quoted = JSON.stringify(value).slice(0, 100);
  const message = `waitMs=${quoted} is not a number of milliseconds from 0 to ${waitMsMax}`;
  throw new ClusterError('E_USAGE', message);
}
