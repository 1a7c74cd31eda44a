// The OpenAPI 3.1 document of the HTTP API, with one entry per route.
import type { FastifyInstance } from 'fastify';
import { orNull, ref, schemas } from './openapi-schemas.js';

type Schema = Readonly<Record<string, unknown>>;
type Operation = Readonly<Record<string, unknown>>;

const pathParameter = (name: string, schema: Schema = { type: 'string' }): Schema => ({
  name,
  in: 'path',
  required: true,
  schema,
});
const queryParameter = (
  name: string,
  description: string,
  schema: Schema = { type: 'string' },
): Schema => ({
  name,
  in: 'query',
  description,
  schema,
});
const content = (type: string, schema: Schema): Schema => ({ content: { [type]: { schema } } });
const json = (schema: Schema): Schema => content('application/json', schema);
const text = { type: 'string' };
const integer = { type: 'integer' };

const errorResponse = { description: 'Error.', ...json(ref('Refusal')) };

function operation(summary: string, response: Schema, extra: Operation = {}): Operation {
  const responses = { 200: { description: 'Success.', ...response }, default: errorResponse };
  return { summary, ...extra, responses };
}

function streamOperation(summary: string, message: string, extra: Operation): Operation {
  const description =
    `Server-sent events. The data of each message is a ${message} as JSON. ` +
    'If the stream ends with an error, its last message has the type `refusal` and contains the reason.';
  return operation(summary, content('text/event-stream', text), { description, ...extra });
}

const v2KeysOperation = (method: string): Operation => ({
  summary: `Forward a ${method} request to the etcd v2 keys API of a member`,
  description:
    'The request and the response are the same as for /v2/keys, including parameters, status and headers. `wait=true` waits for a change.',
  responses: { default: { description: 'The response from etcd.', ...json({ type: 'object' }) } },
});
const v2KeysOperations = {
  get: v2KeysOperation('GET'),
  put: v2KeysOperation('PUT'),
  post: v2KeysOperation('POST'),
  delete: v2KeysOperation('DELETE'),
};

const v3Operation = (root: string): Operation => ({
  summary: `Forward a request to ${root} of the etcd v3 API of a member`,
  description:
    'The request and the response use the JSON format of etcd: keys and values are base64-encoded.',
  responses: { default: { description: 'The response from etcd.', ...json({ type: 'object' }) } },
});

const paths: Readonly<Record<string, Operation>> = {
  '/': { get: operation('Get the dashboard', content('text/html', text)) },
  '/metrics': {
    get: operation('Get the Prometheus metrics of all nodes', content('text/plain', text)),
  },
  '/raft': {
    get: operation("Get the page of the members' Raft events", content('text/html', text)),
  },
  '/api/v1/openapi.json': { get: operation('Get this OpenAPI document', json({ type: 'object' })) },
  '/api/v1/status': {
    get: operation('Get the cluster status and the active faults', json(ref('Standing'))),
  },
  '/api/v1/events': {
    get: streamOperation('Stream status changes and cluster events', 'ClusterNews', {
      parameters: [
        queryParameter(
          'after',
          'Start after the event with this ID. 0 returns all retained events.',
          {
            type: 'integer',
          },
        ),
        { name: 'Last-Event-ID', in: 'header', description: 'Same as `after`.', schema: text },
      ],
    }),
  },
  '/api/v1/faults': {
    post: operation(
      'Inject a fault',
      json(orNull({ anyOf: [ref('FaultRecord'), ref('OneShotResult')] })),
      {
        description:
          'Responds when the fault is active. The response is null for an instantaneous fault, such as `reset`, unless the request sets `reach`.',
        requestBody: { required: true, ...json(ref('FaultOrder')) },
      },
    ),
  },
  '/api/v1/heal': {
    post: operation('Heal faults', json(ref('Standing')), {
      requestBody: json(ref('HealTarget')),
    }),
  },
  '/api/v1/fail-next': {
    post: operation('Inject a fault into the next matching request', json(ref('NextFailure')), {
      description: 'Responds when Corral has started to count client requests.',
      requestBody: { required: true, ...json(ref('FailureOrder')) },
    }),
    delete: operation('Cancel all pending request faults', json({ type: 'null' }), {
      description: '`heal` without a fault ID or a node also cancels them.',
    }),
  },
  '/api/v1/fail-next/{id}': {
    get: operation('Get the state of a request fault', json(ref('NextFailure')), {
      parameters: [
        pathParameter('id', integer),
        queryParameter(
          'waitMs',
          'Wait up to this many milliseconds for `hit` or `problem` to be set. Default: 0. Maximum: 600000.',
          integer,
        ),
      ],
    }),
  },
  '/api/v1/nodes/{name}/{action}': {
    post: operation('Start, stop, restart or reboot a node', json(ref('Standing')), {
      parameters: [
        pathParameter('name'),
        pathParameter('action', { enum: ['start', 'stop', 'restart', 'reboot'] }),
      ],
    }),
  },
  '/api/v1/logs': {
    get: streamOperation('Stream the log of a unit', 'LogLine', {
      parameters: [
        queryParameter('node', 'A node name or a role. Repeatable. Default: all nodes.', {
          type: 'array',
          items: text,
        }),
        queryParameter('unit', 'The unit name. Default: etcd2.'),
        queryParameter('since', 'Omit lines older than this time, in ISO 8601.'),
        queryParameter(
          'tail',
          'The number of most recent lines needed from each node. Earlier lines may be omitted.',
        ),
        queryParameter('follow', 'Set to 1 to keep streaming new lines.'),
      ],
    }),
  },
  '/api/v1/keys': v2KeysOperations,
  '/api/v1/keys/{path}': {
    parameters: [{ ...pathParameter('path'), description: 'The key. May contain slashes.' }],
    ...v2KeysOperations,
  },
  '/api/v1/v3/kv/{path}': {
    parameters: [
      { ...pathParameter('path'), description: 'range, put, deleterange, txn or compaction.' },
    ],
    post: v3Operation('/v3/kv'),
  },
  '/api/v1/v3/watch': { post: v3Operation('/v3/watch') },
  '/api/v1/fleet': {
    get: operation(
      'List the fleet units; null if fleet is not running',
      json(orNull(ref('FleetStatus'))),
    ),
  },
  '/api/v1/locks': {
    get: operation('List the machines that hold the reboot lock', json(ref('Locks'))),
  },
  '/api/v1/discovery': {
    get: operation(
      'List the members registered with the discovery token; null if there is no token',
      json(orNull(ref('Discovery'))),
    ),
  },
  '/cloud-config/': {
    get: operation('Get the cloud-config validator page', content('text/html', text)),
  },
  '/cloud-config/health': {
    get: operation('Check that the validator is up', json({ type: 'object' })),
  },
  '/cloud-config/check': {
    post: operation(
      'Validate a cloud-config, and return the findings and its plan',
      json({ type: 'object' }),
      {
        requestBody: { required: true, ...content('*/*', text) },
      },
    ),
  },
  '/cloud-config/validate': {
    put: operation(
      'Validate a cloud-config, and return the findings in the format of the CoreOS validator',
      json({ type: 'object' }),
      {
        requestBody: { required: true, ...content('*/*', text) },
      },
    ),
  },
};

export function openapiRoutes(app: FastifyInstance, token: string): void {
  app.get('/api/v1/openapi.json', () => ({
    openapi: '3.1.0',
    info: {
      title: 'Corral',
      version: '1',
      description: 'Read the status and events of one cluster, and inject and heal faults.',
    },
    servers: [{ url: `/${token}` }],
    paths,
    components: { schemas },
  }));
}
