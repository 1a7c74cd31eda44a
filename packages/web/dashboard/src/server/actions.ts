// The routes that inject and heal faults, and start and stop nodes. Their JSON bodies are validated
// here.
import type { HealTarget, NodeAction } from '@corral/cluster';
import { ClusterError } from '@corral/kit';
import { fields, integerIn, validateJson } from '@corral/kit/schema';
import type { FieldValues } from '@corral/kit/schema';
import { parseFault } from '@corral/check';
import type { FaultReach, OneShotResult } from '@corral/check/faults';
import type { FastifyInstance } from 'fastify';
import * as v from 'valibot';
import type { FaultRequest } from './api-types.js';
import { readStatus } from './status.js';
import type { ClusterSource } from './cluster-source.js';

const actions: readonly NodeAction[] = ['start', 'stop', 'restart', 'reboot'];

export function actionRoutes(app: FastifyInstance, source: ClusterSource): void {
  app.post('/api/v1/faults', async ({ body }) => {
    const { spec, reach: wantsReach, ...options } = parseFaultRequest(body);
    let oneShot: OneShotResult | null = null;
    const onReach = (reach: FaultReach): void => {
      if (wantsReach === true) oneShot = { spec, reach };
    };
    return (await source.inject(spec, { ...options, onReach })) ?? oneShot;
  });
  app.post('/api/v1/heal', async ({ body }) => {
    await source.heal(parseHealTarget(body));
    return readStatus(source);
  });
  app.post('/api/v1/nodes/:name/:action', async ({ params }) => {
    const { name, action: requestedAction } = params as {
      readonly name: string;
      readonly action: string;
    };
    const action = actions.find((candidate) => candidate === requestedAction);
    if (action === undefined) {
      throw new ClusterError(
        'E_USAGE',
        `unknown node action "${requestedAction}": expected one of ${actions.join(', ')}`,
      );
    }
    await source.act(name, action);
    return readStatus(source);
  });
}

function parseFaultRequest(body: unknown): FaultRequest & Pick<OneShotResult, 'spec'> {
  const { spec, ...options } = parseBody(
    body,
    '{"spec":{"kind":"kill","node":"n1"},"forMs":5000}',
    {
      spec: v.unknown(),
      forMs: v.exactOptional(integerIn(0)),
      reach: v.optional(v.boolean(), false),
    },
  );
  return { spec: parseFault(spec), ...options };
}

/** A request without a body heals all faults. */
function parseHealTarget(body: unknown): HealTarget {
  return parseBody(body ?? {}, '{"id":1}, {"node":"n1"} or {}', {
    id: v.exactOptional(integerIn(0)),
    node: v.exactOptional(v.string('a node name')),
  });
}

/** Throws ClusterError E_CONFIG. */
export function parseBody<Entries extends v.ObjectEntries>(
  body: unknown,
  example: string,
  entries: Entries,
): FieldValues<Entries> {
  return validateJson(fields(entries, `a JSON object, such as ${example}`), body, {
    subject: 'the request body',
    createError: (problem) => new ClusterError('E_CONFIG', problem),
  });
}
