// The `fail-next` routes. They inject a fault into an application's next matching request, and
// report whether that has happened. Tests in any language can call them.
import { supportedRequestFaultKinds } from '@corral/cluster';
import type { RequestFaultSpec } from '@corral/cluster';
import { ClusterError } from '@corral/kit';
import { integerIn, oneOf, textMatching } from '@corral/kit/schema';
import type { FastifyInstance } from 'fastify';
import * as v from 'valibot';
import { parseBody } from './actions.js';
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
  return parseBody(body, example, {
    name: textMatching(/./s, `a request name, as in ${example}`),
    kind: oneOf(kinds),
    count: v.optional(integerIn(1), 1),
  });
}

function parseWaitMs(value: unknown = '0'): number {
  const waitMs = typeof value === 'string' && /^\d{1,15}$/.test(value) ? Number(value) : Infinity;
  if (waitMs <= waitMsMax) return waitMs;
  const quoted = JSON.stringify(value).slice(0, 100);
  const message = `waitMs=${quoted} is not a number of milliseconds from 0 to ${waitMsMax}`;
  throw new ClusterError('E_USAGE', message);
}
