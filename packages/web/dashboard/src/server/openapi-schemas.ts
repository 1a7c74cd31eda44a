// JSON Schemas for the HTTP API, mirroring the types in api-types.ts. They allow additional fields,
// which later versions may add.
import { supportedRequestFaultKinds } from '@corral/cluster';
import {
  clusterFaultKinds,
  linkFaultKinds,
  listParameters,
  missCauses,
  nodeFaultKinds,
  nodeFaults,
  toParameterSchema,
} from '@corral/check/faults';
import type { LinkFaultKind, NodeFaultKind } from '@corral/check/faults';

type Schema = Readonly<Record<string, unknown>>;

const string = { type: 'string' };
const integer = { type: 'integer' };
const nonNegativeNumber = { type: 'number', minimum: 0 };
const time = { type: 'string', format: 'date-time' };
const wallTime = { type: 'integer', description: 'Unix time in milliseconds.' };
const role = { enum: ['central', 'worker'] };
const nodeState = { enum: ['running', 'killed', 'paused', 'stopped'] };

export const ref = (name: string): Schema => ({ $ref: `#/components/schemas/${name}` });
export const orNull = (schema: Schema): Schema => ({ anyOf: [schema, { type: 'null' }] });
const list = (items: Schema): Schema => ({ type: 'array', items });

/** Builds an object schema. Every property is required unless its name ends in `?`. */
function objectSchema(properties: Readonly<Record<string, Schema>>): Schema {
  const names = Object.keys(properties);
  return {
    type: 'object',
    properties: Object.fromEntries(
      Object.entries(properties).map(([name, schema]) => [name.replace('?', ''), schema]),
    ),
    required: names.filter((name) => !name.endsWith('?')),
  };
}

const kind = (...values: readonly string[]): Schema => ({ enum: values });
const nodeList = {
  ...string,
  description: 'A node, or several separated by commas. Requests may also use roles, or `all`.',
};
const links = { ...list(ref('Link')), minItems: 1 };
const published = {
  type: 'boolean',
  description: 'Whether the links of `client` include the ports from `--publish`.',
};
const fileDamage = {
  ...list(
    objectSchema({ node: string, path: string, mode: kind('flip', 'truncate'), offset: integer }),
  ),
  description:
    'The file that a `corrupt` fault damaged on each node. `offset` is that of the changed byte, or the size after the truncation.',
};

function faultSchema(
  name: NodeFaultKind | LinkFaultKind,
  target: Readonly<Record<string, Schema>>,
): Schema {
  const parameters = listParameters(name).map(([field, parameter]): [string, Schema] => [
    parameter.isOptional === true ? `${field}?` : field,
    toParameterSchema(parameter),
  ]);
  return objectSchema({ kind: kind(name), ...target, ...Object.fromEntries(parameters) });
}

export const schemas: Readonly<Record<string, Schema>> = {
  Refusal: {
    ...objectSchema({ id: string, message: string, remedies: list(string) }),
    description: 'An error. `remedies` lists suggested fixes and commands, the most likely first.',
  },
  Standing: objectSchema({ status: ref('ClusterStatus'), faults: list(ref('FaultRecord')) }),
  ClusterStatus: {
    ...objectSchema({
      schema: { const: 1 },
      name: string,
      runtime: { enum: ['process', 'docker'] },
      state: { enum: ['healthy', 'degraded', 'no-quorum', 'stopped'] },
      tolerates: {
        ...integer,
        description: 'How many central nodes can fail without loss of quorum.',
      },
      leader: orNull(string),
      discovery: orNull(objectSchema({ url: string, token: string, size: integer })),
      nodes: list(ref('NodeStatus')),
      'publishedPorts?': list(
        objectSchema({ node: string, port: integer, hostPort: integer, 'problem?': string }),
      ),
      'alarms?': {
        ...list(objectSchema({ alarm: string, memberId: string, node: orNull(string) })),
        description:
          'Active alarms of the v3 API, such as NOSPACE. While there is one, `state` is not `healthy`.',
      },
      timings: { type: 'object' },
    }),
    description: 'The same object that `corral status -o json` prints.',
  },
  NodeStatus: objectSchema({
    name: string,
    role,
    'observedRole?': {
      ...role,
      description:
        'Set if the node no longer acts in the `role` that it was created with, such as a worker that runs a member.',
    },
    state: nodeState,
    address: string,
    clientUrls: list(string),
    peerUrls: list(string),
    memberId: orNull(string),
    'doorUrls?': {
      ...list(string),
      description:
        'Client proxy URLs for applications on this machine. Faults on `client` links affect connections to these URLs.',
    },
    'removed?': {
      const: true,
      description:
        "The node's member was removed from the member list. The node counts neither toward the quorum nor as missing.",
    },
    'learner?': { const: true, description: "The node's member does not vote." },
    'unstarted?': {
      const: true,
      description: "The node's member was added, but has never started.",
    },
    'damage?': {
      ...objectSchema({
        kind: { enum: ['data', 'start'] },
        cause: string,
        'cloudConfig?': string,
        'hasUnknownKeys?': { const: true },
        'hasManualTls?': { const: true },
      }),
      description: "Why the node's etcd cannot start.",
    },
    'disk?': {
      ...objectSchema({
        problem: { enum: ['full', 'read-only', 'stalled', 'failed'] },
        path: string,
        'mount?': string,
        'fault?': {
          ...integer,
          description: 'The ID of the injected fault that causes the problem.',
        },
        'remedy?': string,
      }),
      description: 'Why the member cannot save writes. While it is set, `state` is not `healthy`.',
    },
    'problems?': {
      ...list(
        objectSchema({
          service: string,
          cause: string,
          'remedy?': string,
          'isLimit?': { const: true },
          'isUnchecked?': { const: true },
        }),
      ),
      description:
        'The stack services that do not work, and the checks that failed. Unless all are limits of the runtime, `state` is not `healthy`.',
    },
    'unconfirmed?': {
      ...list(objectSchema({ service: string, cause: string })),
      description:
        'What was not seen to work, but leaves `state` at `healthy`, such as a service that is still recovering from a fault.',
    },
    'unreachable?': {
      ...string,
      description: 'Why Corral cannot query the running member, whose health is then unknown.',
    },
    'waitsForQuorum?': {
      const: true,
      description:
        'The member has not had quorum since it started, and does not serve clients yet.',
    },
    pid: orNull(integer),
    container: orNull(string),
    hostname: string,
    'service?': {
      ...objectSchema({ name: string, unit: string }),
      description: 'The Compose service that runs on the node.',
    },
    root: orNull(string),
    raft: orNull(
      objectSchema({
        role: { enum: ['leader', 'follower', 'candidate'] },
        term: integer,
        commit: integer,
        applied: integer,
      }),
    ),
    units: list({ type: 'object' }),
    'userUnits?': {
      ...list(
        objectSchema({
          name: string,
          state: kind(
            'running',
            'completed',
            'starting',
            'restarting',
            'paused',
            'stopping',
            'stopped',
            'skipped',
            'failed',
          ),
          'restarts?': integer,
          'problem?': kind('failed', 'restart-loop', 'cut-off'),
          'health?': kind('starting', 'healthy', 'unhealthy'),
        }),
      ),
      description:
        "The user's services on a running node. They do not affect the cluster's `state`.",
    },
    faults: {
      ...list(string),
      description:
        'Active faults, such as kill, pause, pause:db.service, stop, no-leader, cut:n1>n2, slow:n1>n2.',
    },
    dev: { type: 'object' },
  }),
  Link: {
    ...objectSchema({ from: string, to: string }),
    description:
      'The traffic from one node to another. `client` stands for the applications on this machine.',
  },
  FaultSpec: {
    oneOf: [
      ...nodeFaultKinds.map((name) =>
        faultSchema(name, {
          node: nodeList,
          ...(nodeFaults[name].unitHelp !== undefined && { 'unit?': string }),
        }),
      ),
      objectSchema({ kind: kind(...clusterFaultKinds) }),
      ...linkFaultKinds.map((name) => faultSchema(name, { links, 'published?': published })),
    ],
  },
  FaultRecord: objectSchema({
    id: integer,
    spec: ref('FaultSpec'),
    since: time,
    until: orNull(time),
    'reach?': ref('FaultReach'),
    'damage?': fileDamage,
    'losses?': {
      ...list(
        objectSchema({
          node: string,
          keptWrites: integer,
          tornWrites: integer,
          lostWrites: integer,
        }),
      ),
      description:
        'What a power loss did to the unsynced writes of each etcd whose disk is simulated.',
    },
    'unsyncedData?': {
      ...list(
        objectSchema({ node: string, path: string, bytes: orNull(integer), 'reason?': string }),
      ),
      description:
        'How much file data was unsynced in a power loss, on each disk from `--disk`. If `bytes` is null, `reason` says why the amount is unknown. Metadata is not counted.',
    },
  }),
  OneShotResult: objectSchema({ spec: ref('FaultSpec'), reach: ref('FaultReach') }),
  FaultReach: objectSchema({
    reached: list(string),
    missed: {
      ...list(
        objectSchema({
          node: string,
          cause: kind(...missCauses),
          units: list(string),
          message: string,
          remedy: string,
          'isInResult?': { type: 'boolean', description: '`reached` already names these units.' },
        }),
      ),
      description: 'Warnings about the programs and ports that the fault does not reach.',
    },
  }),
  FaultOrder: objectSchema({
    'reach?': {
      type: 'boolean',
      description: 'Makes an instantaneous fault respond with its reach instead of null.',
    },
    spec: ref('FaultSpec'),
    'forMs?': {
      ...integer,
      minimum: 0,
      description: 'Heal the fault automatically after this many milliseconds.',
    },
  }),
  HealTarget: {
    ...objectSchema({ 'id?': integer, 'node?': string }),
    description:
      '`id` heals one fault, and `node` heals all faults that affect that node. With neither, all faults are healed.',
  },
  FailureOrder: objectSchema({
    name: {
      ...string,
      description:
        'The request name, as `corral try` prints it. `*` matches any text: `Put /jobs/*`.',
    },
    kind: { enum: supportedRequestFaultKinds },
    'count?': {
      ...integer,
      minimum: 1,
      description: 'Inject the fault into the Nth matching request, counted from now. Default: 1.',
    },
  }),
  NextFailure: {
    ...objectSchema({
      id: integer,
      name: string,
      kind: { enum: supportedRequestFaultKinds },
      count: integer,
      hit: {
        ...orNull(objectSchema({ request: string, answer: orNull(string) })),
        description:
          'The request that the fault was injected into, and the response from etcd, if known.',
      },
      problem: { ...orNull(string), description: 'Why the fault could not be injected.' },
      unwatched: {
        ...integer,
        description:
          'The number of open client connections that the fault cannot affect, because they were opened too early.',
      },
    }),
    description: '`hit` and `problem` are null while the fault is waiting for a matching request.',
  },
  ClusterNews: {
    oneOf: [
      objectSchema({
        kind: kind('status'),
        status: ref('ClusterStatus'),
        faults: list(ref('FaultRecord')),
      }),
      objectSchema({ kind: kind('event'), event: ref('ClusterEvent'), 'resume?': integer }),
      objectSchema({ kind: kind('rates'), rates: ref('Rates') }),
      {
        ...objectSchema({ kind: kind('missed'), first: integer }),
        description: 'Events before `first` are no longer retained.',
      },
    ],
  },
  ClusterEvent: {
    ...objectSchema({
      id: integer,
      at: wallTime,
      'tookMs?': {
        ...nonNegativeNumber,
        description: 'Milliseconds from `at` until the action completed.',
      },
      kind: string,
    }),
    oneOf: [
      objectSchema({
        kind: kind('fault'),
        fault: orNull(integer),
        spec: ref('FaultSpec'),
        'damage?': fileDamage,
      }),
      objectSchema({
        kind: kind('healed'),
        fault: integer,
        spec: ref('FaultSpec'),
        'isPartial?': {
          const: true,
          description: 'The fault stays active on its other nodes or links.',
        },
      }),
      objectSchema({
        kind: kind('order'),
        node: string,
        action: { enum: ['start', 'stop', 'restart', 'reboot'] },
      }),
      objectSchema({
        kind: kind('member'),
        node: string,
        role,
        change: { enum: ['added', 'removed'] },
      }),
      objectSchema({ kind: kind('node'), node: string, state: nodeState }),
      objectSchema({
        kind: kind('election'),
        term: integer,
        leader: string,
        before: orNull(string),
        waitedMs: { ...orNull(nonNegativeNumber), description: 'Milliseconds without a leader.' },
        steps: list(
          objectSchema({
            at: wallTime,
            node: string,
            'about?': string,
            did: { enum: ['lost-leader', 'stood', 'voted', 'won'] },
          }),
        ),
      }),
      objectSchema({ kind: kind('rollout'), text: string }),
    ],
  },
  Rates: objectSchema({
    at: wallTime,
    writesPerSecond: nonNegativeNumber,
    writeMs: orNull(objectSchema({ p50: nonNegativeNumber, p99: nonNegativeNumber })),
  }),
  LogLine: objectSchema({
    node: string,
    text: string,
    time: { ...string, description: 'ISO 8601; may be empty.' },
  }),
  FleetStatus: objectSchema({
    nodes: list(string),
    units: list(
      objectSchema({
        name: string,
        wanted: { enum: ['inactive', 'loaded', 'launched'] },
        places: list(objectSchema({ node: string, active: string, sub: string })),
        'why?': string,
        'duplicatedOn?': list(string),
      }),
    ),
  }),
  Locks: list(
    objectSchema({
      group: string,
      max: integer,
      problem: orNull(string),
      holders: list(
        objectSchema({
          id: string,
          node: orNull(string),
          since: orNull(time),
          reason: orNull(string),
        }),
      ),
    }),
  ),
  Discovery: objectSchema({
    url: string,
    token: string,
    size: integer,
    seats: list(objectSchema({ id: string, name: string, url: string })),
  }),
};
