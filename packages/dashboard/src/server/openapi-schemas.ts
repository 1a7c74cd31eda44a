// JSON Schemas for the HTTP API, mirroring the types in wire.ts. They allow additional fields,
// which later versions may add.
import { requestFailureKinds } from '@corral/cluster';
import {
  linkFaultKinds,
  linkFaults,
  measures,
  nodeFaultKinds,
  wholeFaultKinds,
} from '@corral/trials/faults';

type Schema = Readonly<Record<string, unknown>>;

const text = { type: 'string' };
const whole = { type: 'integer' };
const amount = { type: 'number', minimum: 0 };
const time = { type: 'string', format: 'date-time' };
const wallTime = { type: 'integer', description: 'Unix time in milliseconds.' };
const role = { enum: ['central', 'worker'] };
const nodeState = { enum: ['running', 'killed', 'paused', 'stopped'] };

export const ref = (name: string): Schema => ({ $ref: `#/components/schemas/${name}` });
export const orNull = (schema: Schema): Schema => ({ anyOf: [schema, { type: 'null' }] });
const list = (items: Schema): Schema => ({ type: 'array', items });

/** Builds an object schema. Every property is required unless its name ends in `?`. */
function fields(described: Readonly<Record<string, Schema>>): Schema {
  const names = Object.keys(described);
  return {
    type: 'object',
    properties: Object.fromEntries(
      Object.entries(described).map(([name, schema]) => [name.replace('?', ''), schema]),
    ),
    required: names.filter((name) => !name.endsWith('?')),
  };
}

const kind = (...words: readonly string[]): Schema => ({ enum: words });
const links = { ...list(ref('Link')), minItems: 1 };

/** Returns the schema property for one of a link fault's numeric parameters, such as its delay. */
function measured(name: keyof typeof measures): readonly [string, Schema] {
  const { isOptional, max } = measures[name];
  const schema = max === undefined ? amount : { ...amount, maximum: max };
  return [isOptional === true ? `${name}?` : name, schema];
}

export const schemas: Readonly<Record<string, Schema>> = {
  Refusal: {
    ...fields({ id: text, message: text, remedies: list(text) }),
    description: 'An error. `remedies` lists suggested fixes and commands, the most likely first.',
  },
  Standing: fields({ status: ref('ClusterStatus'), faults: list(ref('FaultRecord')) }),
  ClusterStatus: {
    ...fields({
      schema: { const: 1 },
      name: text,
      runtime: { enum: ['process', 'docker'] },
      state: { enum: ['healthy', 'degraded', 'no-quorum', 'stopped'] },
      tolerates: {
        ...whole,
        description: 'How many central nodes can fail without loss of quorum.',
      },
      leader: orNull(text),
      discovery: orNull(fields({ url: text, token: text, size: whole })),
      nodes: list(ref('NodeStatus')),
      'alarms?': {
        ...list(fields({ alarm: text, memberId: text, node: orNull(text) })),
        description:
          'Active alarms of the v3 API, such as NOSPACE. While there is one, `state` is not `healthy`.',
      },
      timings: { type: 'object' },
    }),
    description: 'The same object that `corral status -o json` prints.',
  },
  NodeStatus: fields({
    name: text,
    role,
    state: nodeState,
    address: text,
    clientUrls: list(text),
    peerUrls: list(text),
    memberId: orNull(text),
    'doorUrls?': {
      ...list(text),
      description:
        'Client proxy URLs for applications on this machine. Faults on `client` links affect connections to these URLs.',
    },
    'removed?': {
      const: true,
      description: 'The node is running, but its member was removed from the member list.',
    },
    'waitsForQuorum?': {
      const: true,
      description:
        'The member has not had quorum since it started, and does not serve clients yet.',
    },
    pid: orNull(whole),
    container: orNull(text),
    hostname: text,
    root: orNull(text),
    raft: orNull(
      fields({
        role: { enum: ['leader', 'follower', 'candidate'] },
        term: whole,
        commit: whole,
        applied: whole,
      }),
    ),
    units: list({ type: 'object' }),
    faults: {
      ...list(text),
      description: 'Active faults, such as kill, pause, stop, no-leader, cut:n1>n2, slow:n1>n2.',
    },
    dev: { type: 'object' },
  }),
  Link: {
    ...fields({ from: text, to: text }),
    description:
      'The traffic from one node to another. `client` stands for the applications on this machine.',
  },
  FaultSpec: {
    oneOf: [
      fields({ kind: kind(...nodeFaultKinds), node: text }),
      fields({ kind: kind(...wholeFaultKinds) }),
      ...linkFaultKinds.map((name) => {
        const amounts = Object.fromEntries(linkFaults[name].measures.map(measured));
        return fields({ kind: kind(name), links, ...amounts });
      }),
    ],
  },
  FaultRecord: fields({ id: whole, spec: ref('FaultSpec'), since: time, until: orNull(time) }),
  FaultOrder: fields({
    spec: ref('FaultSpec'),
    'forMs?': {
      ...whole,
      minimum: 0,
      description: 'Heal the fault automatically after this many milliseconds.',
    },
  }),
  HealTarget: {
    ...fields({ 'id?': whole, 'node?': text }),
    description:
      '`id` heals one fault, and `node` heals all faults that affect that node. With neither, all faults are healed.',
  },
  FailureOrder: fields({
    name: {
      ...text,
      description:
        'The request name, as `corral try` prints it. `*` matches any text: `Put /jobs/*`.',
    },
    kind: { enum: requestFailureKinds },
    'count?': {
      ...whole,
      minimum: 1,
      description: 'Inject the fault into the Nth matching request, counted from now. Default: 1.',
    },
  }),
  NextFailure: {
    ...fields({
      id: whole,
      name: text,
      kind: { enum: requestFailureKinds },
      count: whole,
      hit: {
        ...orNull(fields({ request: text, answer: orNull(text) })),
        description:
          'The request that the fault was injected into, and the response from etcd, if known.',
      },
      problem: { ...orNull(text), description: 'Why the fault could not be injected.' },
      unwatched: {
        ...whole,
        description:
          'The number of open client connections that the fault cannot affect, because they were opened too early.',
      },
    }),
    description: '`hit` and `problem` are null while the fault is waiting for a matching request.',
  },
  ClusterNews: {
    oneOf: [
      fields({
        kind: kind('status'),
        status: ref('ClusterStatus'),
        faults: list(ref('FaultRecord')),
      }),
      fields({ kind: kind('event'), event: ref('ClusterEvent'), 'resume?': whole }),
      fields({ kind: kind('rates'), rates: ref('Rates') }),
      {
        ...fields({ kind: kind('missed'), first: whole }),
        description: 'Events before `first` are no longer retained.',
      },
    ],
  },
  ClusterEvent: {
    ...fields({
      id: whole,
      at: wallTime,
      'tookMs?': { ...amount, description: 'Milliseconds from `at` until the action completed.' },
      kind: text,
    }),
    oneOf: [
      fields({ kind: kind('fault'), fault: orNull(whole), spec: ref('FaultSpec') }),
      fields({ kind: kind('healed'), fault: whole, spec: ref('FaultSpec') }),
      fields({
        kind: kind('order'),
        node: text,
        action: { enum: ['start', 'stop', 'restart', 'reboot'] },
      }),
      fields({ kind: kind('member'), node: text, role, change: { enum: ['added', 'removed'] } }),
      fields({ kind: kind('node'), node: text, state: nodeState }),
      fields({
        kind: kind('election'),
        term: whole,
        leader: text,
        before: orNull(text),
        waitedMs: { ...orNull(amount), description: 'Milliseconds without a leader.' },
        steps: list(
          fields({
            at: wallTime,
            node: text,
            'about?': text,
            did: { enum: ['lost-leader', 'stood', 'voted', 'won'] },
          }),
        ),
      }),
      fields({ kind: kind('rollout'), text }),
    ],
  },
  Rates: fields({
    at: wallTime,
    writesPerSecond: amount,
    writeMs: orNull(fields({ p50: amount, p99: amount })),
  }),
  LogLine: fields({ node: text, text, time: { ...text, description: 'ISO 8601; may be empty.' } }),
  FleetStatus: fields({
    nodes: list(text),
    units: list(
      fields({
        name: text,
        wanted: { enum: ['inactive', 'loaded', 'launched'] },
        places: list(fields({ node: text, active: text, sub: text })),
        'why?': text,
      }),
    ),
  }),
  Locks: list(
    fields({
      group: text,
      max: whole,
      problem: orNull(text),
      holders: list(
        fields({ id: text, node: orNull(text), since: orNull(time), reason: orNull(text) }),
      ),
    }),
  ),
  Discovery: fields({
    url: text,
    token: text,
    size: whole,
    seats: list(fields({ id: text, name: text, url: text })),
  }),
};
