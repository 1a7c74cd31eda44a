// The routes that inject and heal faults, and start and stop nodes. Their JSON bodies are validated
// here.
import type { HealTarget, NodeAction } from '@corral/cluster';
import { ClusterError } from '@corral/kit';
import { parseFault } from '@corral/check';
import type { FaultReach, OneShotResult } from '@corral/check/faults';
import type { FastifyInstance } from 'fastify';
import type { FaultRequest } from './api-types.js';
import { readStatus } from './status.js';
import type { ClusterSource } from './cluster-source.js';

type Fields = Readonly<Record<string, unknown>>;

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
  const {
    spec,
    forMs,
    reach = false,
  } = requireObject(body, '{"spec":{"kind":"kill","node":"n1"},"forMs":5000}');
  if (typeof reach !== 'boolean') throw invalidFieldError('reach', 'true or false');
  return {
    spec: parseFault(spec),
    reach,
    ...(forMs === undefined ? {} : { forMs: requireNonNegativeInteger('forMs', forMs) }),
  };
}

/** A request without a body heals all faults. */
function parseHealTarget(body: unknown): HealTarget {
  if (body === undefined || body === null) return {};
  const { id, node } = requireObject(body, '{"id":1}, {"node":"n1"} or {}');
  if (node !== undefined && typeof node !== 'string')
    throw invalidFieldError('node', 'a node name');
  return {
    ...(id === undefined ? {} : { id: requireNonNegativeInteger('id', id) }),
    ...(node === undefined ? {} : { node }),
  };
}

export function requireObject(body: unknown, example: string): Fields {
  if (typeof body === 'object' && body !== null && !Array.isArray(body)) return body as Fields;
  throw new ClusterError('E_CONFIG', `the request body must be a JSON object, such as ${example}`);
}

export function requireNonNegativeInteger(name: string, value: unknown): number {
  if (typeof value === 'number' && Number.isSafeInteger(value) && value >= 0) return value;
  throw invalidFieldError(name, 'a non-negative integer');
}

function invalidFieldError(name: string, expected: string): ClusterError {
  return new ClusterError('E_CONFIG', `"${name}" must be ${expected}`);
}
