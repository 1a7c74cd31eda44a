// The `fail-next` routes, which inject a fault into an application's next matching request and
// report when it was hit. Tests in any language can call them.
import { requestFailureKinds } from '@corral/cluster';
import type { FailureOrder } from '@corral/cluster';
import { ClusterError } from '@corral/kit';
import type { FastifyInstance } from 'fastify';
import { count, fieldsOf } from './orders.js';
import { refuseRequest } from './refusals.js';
import type { Source } from './source.js';

type Kinds = readonly FailureOrder['kind'][];

const waitMsMax = 600_000;
const example = '{"name":"Put /jobs/*","kind":"answer-lost"}';

export function failNextRoutes(
  app: FastifyInstance,
  { requests }: Pick<Source, 'requests'>,
  kinds: Kinds = requestFailureKinds,
): void {
  app.post('/api/v1/fail-next', ({ body }) => requests.fail(readFailure(body, kinds)));
  app.delete('/api/v1/fail-next', async () => {
    await requests.forget();
    return null;
  });
  app.get('/api/v1/fail-next/:id', async ({ params, query }, reply) => {
    const { id } = params as { readonly id: string };
    const waitMs = readWait((query as { readonly waitMs?: unknown }).waitMs);
    const gone = new AbortController();
    reply.raw.once('close', () => gone.abort());
    const found = /^\d{1,15}$/.test(id)
      ? await requests.look(Number(id), { waitMs, signal: gone.signal })
      : undefined;
    if (found !== undefined) return found;
    return refuseRequest(
      reply,
      404,
      `no request fault has the ID ${id}: use the ID that POST fail-next returned`,
    );
  });
}

/** Validates the body of a POST. Throws a `ClusterError` with code E_CONFIG if it is invalid. */
function readFailure(body: unknown, kinds: Kinds): FailureOrder {
  const { name, kind: word, count: given = 1 } = fieldsOf(body, example);
  if (typeof name !== 'string' || name === '') {
    throw new ClusterError('E_CONFIG', `"name" must be a request name, as in ${example}`);
  }
  const kind = kinds.find((one) => one === word);
  if (kind === undefined) {
    throw new ClusterError('E_CONFIG', `"kind" must be one of ${kinds.join(', ')}`);
  }
  const order = { name, kind, count: count('count', given) };
  if (order.count > 0) return order;
  throw new ClusterError('E_CONFIG', '"count" must be 1 or more: 1 is the next request');
}

/** Parses the `waitMs` query parameter. Throws a `ClusterError` with code E_USAGE if it is invalid. */
function readWait(given: unknown = '0'): number {
  const waitMs = typeof given === 'string' && /^\d{1,15}$/.test(given) ? Number(given) : Infinity;
  if (waitMs <= waitMsMax) return waitMs;
  const shown = JSON.stringify(given).slice(0, 100);
  const message = `waitMs=${shown} is not a number of milliseconds from 0 to ${waitMsMax}`;
  throw new ClusterError('E_USAGE', message);
}
