// Lists the arguments and options that each method of the library accepts, so that the method can reject
// anything that would have no effect.
import { isClusterKind, isLinkKind, isNodeKind, listParameters } from '@corral/check/faults';
import type { MethodRules, OptionKeys, WaitOptions, WorkloadOptions } from '@corral/check';
import { isForService } from '@corral/check';
import type { ClusterSpec } from '../model/plan/cluster-plan.js';
import type { UpOptions } from '../model/planner/up-options.js';
import type { InspectOptions } from '../model/runtime/runtime.js';
import type { FaultOptions } from './fault-shorthands.js';
import type { Fleet } from './fleet/fleet.js';
import type { FaultRequest } from './node-arguments.js';
import type { UpgradeOptions } from './rollouts.js';
import type { RunFaultsOptions } from './services/run-faults.js';
import type { ServiceWaiter } from './services/service-waiter.js';
import type { ClientOptions } from './store-clients.js';

const spec: OptionKeys<ClusterSpec> = {
  name: true,
  runtime: true,
  isBare: true,
  subnet: true,
  isSubnetConfined: true,
  central: true,
  workers: true,
  cloudConfigs: true,
  preset: true,
  kept: true,
  store: true,
  replace: true,
  enableV3: true,
  failover: true,
  outsideEtcd: true,
  allowHostEtcd: true,
  set: true,
  from: true,
  ports: true,
  devCodeDir: true,
  setByNode: true,
  publish: true,
  mount: true,
  disk: true,
  loadImage: true,
  compose: true,
  composeRoot: true,
  composeProject: true,
  clusterFile: true,
  memberPorts: { client: true, peer: true },
  ignoreUnknown: true,
  openDoors: true,
};

const up: OptionKeys<Omit<UpOptions, 'spec'>> = {
  home: true,
  onProgress: true,
  signal: true,
  pull: true,
  keepOnFailure: true,
  isTemporary: true,
  bootDir: true,
  environment: true,
};

const inspect: OptionKeys<InspectOptions> = {
  units: true,
  fresh: true,
  asTold: true,
  pidOf: () => "the status always has the PID of a node's etcd",
};

const workload: OptionKeys<WorkloadOptions> = {
  clients: true,
  keys: true,
  watchers: true,
  toleratesSnapshotBugs: true,
  leaseTtlSeconds: (_, { keys }) => keys === 'lock' || "it needs keys: 'lock'",
  mix: true,
  rate: true,
  seed: true,
  through: true,
  directory: true,
  api: true,
  timeoutMs: true,
  probeTimeoutMs: (_, { through }) => through !== undefined || 'it needs "through"',
};

const unlessReplayed = (_: unknown, { schedule }: RunFaultsOptions) =>
  schedule === undefined || '"schedule" determines the faults';
const scheduledFaults: OptionKeys<RunFaultsOptions> = {
  unit: true,
  seed: true,
  forMs: unlessReplayed,
  faults: unlessReplayed,
  corrupt: unlessReplayed,
  schedule: true,
  recoveryMs: true,
  recoveryCommand: true,
  onProgress: true,
  signal: true,
};

const fault: OptionKeys<FaultOptions> = { forMs: true, onReach: true, allowMisses: true };
const linkFault = { ...fault, published: true } as const;
const resetFault: OptionKeys<FaultOptions> = {
  ...fault,
  forMs: (forMs) => forMs === 0 || 'a reset is over at once',
};
const client: OptionKeys<ClientOptions> = { role: true, node: true, timeoutMs: true };
const wait: OptionKeys<WaitOptions> = { within: true, signal: true };
const upgrade: OptionKeys<UpgradeOptions> = {
  to: true,
  from: true,
  onProgress: true,
  signal: true,
  pull: true,
};

const callback = (value: unknown) => typeof value === 'function' || 'it must be a function';

/**
 * The accepted arguments of each static method of `Cluster`. `clusterRules` does the same for the instance
 * methods. Both go to `checkMethodArguments`, whose types require an entry for every method.
 */
export const clusterStaticRules = {
  up: [{ ...up, spec: { ...spec, config: true } }],
  ensure: [{ ...up, spec }],
  check: [true, spec, true],
  attach: [true, true],
  list: [true],
} as const;

export const clusterRules = {
  checkSame: [spec],
  pageFile: [],
  start: [callback, true],
  startAvailable: [callback, true],
  replaceOutdatedDaemon: [callback],
  stop: [callback],
  down: [],
  isRunning: [],
  status: [inspect],
  watch: [{ after: true, signal: true, silenceMsMax: true }],
  events: [true],
  resolve: [true, inspect],
  resolveAll: [true],
  linkEnd: [true],
  act: [true, true, callback],
  inject: [
    listFaultKeys,
    (_: unknown, [request]: readonly [FaultRequest | undefined, unknown?]) =>
      request?.kind === 'reset' ? resetFault : fault,
  ],
  checkFault: [listFaultKeys],
  faults: [],
  heal: [true],
  reset: [{ user: true }],
  contents: [],
  settle: [{ lost: true, withinMs: true, signal: true }],
  addNode: [
    true,
    { cloudConfig: true, ignoreUnknown: true, user: true, onProgress: true, signal: true },
  ],
  moveLeader: [true],
  metric: [true, true, true],
  dev: [
    {
      component: true,
      isReplacement: true,
      text: true,
      nodes: true,
      inspect: true,
      inspectBrk: true,
      bootLater: true,
      onProgress: true,
      signal: true,
    },
  ],
  upgrade: [upgrade],
  upgradePlan: [upgrade],
  removeNode: [true, callback, { user: true }],
  endpoints: [true],
  witnessed: [],
  failNext: [true, true, true],
  client: [client],
  etcd3: [{ ...client, username: true, password: true }],
  // Accept any options for a workload on the user's service, because that workload rejects unknown ones
  // itself.
  workload: [(options: unknown) => isForService(Object(options) as object) || workload],
  runFaults: [scheduledFaults],
  recordingClient: [{ apis: true }],
  fleet: [],
  exec: [true, true, { input: true, timeoutMs: true }],
  published: [true, true],
  access: [true, true],
  runHere: [true, true, true],
  exported: [{ store: true }],
  exportData: [{ folder: true, store: true, isAlone: true, signal: true }, true],
  keeperLog: [true],
  kill: [true, { ...fault, unit: true }],
  pause: [true, { ...fault, unit: true }],
  powerLoss: [true, { ...fault, seed: true }],
  corrupt: [true, { ...fault, files: true, mode: true, seed: true }],
  changeIp: [true, fault],
  slowDisk: [true, { ...fault, delayMs: true }],
  fillDisk: [true, fault],
  failDisk: [true, fault],
  shiftClock: [true, { ...fault, offsetMs: true }],
  partition: [true, true, { ...linkFault, oneWay: true }],
  slow: [true, true, { ...linkFault, delayMs: true, jitterMs: true, bytesPerSecond: true }],
  refuse: [true, true, linkFault],
  resetConnections: [true, true, { onReach: true, allowMisses: true, published: true }],
  drop: [true, true, { ...linkFault, lossRatio: true }],
  loseLeader: [fault],
  isolate: [true, { ...linkFault, oneWay: true }],
} as const;

export const waiterRules: MethodRules<ServiceWaiter> = {
  leader: [{ ...wait, not: true }],
  roles: [wait],
  healthy: [wait],
  converged: [{ ...wait, api: true }],
  until: [true, true, wait],
  unit: [true, { ...wait, nodes: true, state: true }],
  port: [true, true, wait],
};

export const fleetRules: MethodRules<Fleet> = {
  status: [true],
  unit: [true],
  nodeOf: [true],
  submit: [true, true],
  start: [true, true],
  stop: [true],
  destroy: [true],
  waitFor: [true, true, wait],
};

/**
 * Returns the keys that a fault of this kind may have, or `true` to skip the check. An unknown kind, and a
 * `unit` or `published` that does not fit the kind, need no rule, because `parseFault` rejects them.
 */
function listFaultKeys({ kind }: FaultRequest): true | Readonly<Record<string, true>> {
  if (isClusterKind(kind)) return { kind: true };
  if (!isNodeKind(kind) && !isLinkKind(kind)) return true;
  const targetKeys = isNodeKind(kind) ? ['node', 'unit'] : ['links', 'published'];
  const keys = ['kind', ...targetKeys, ...listParameters(kind).map(([name]) => name)];
  return Object.fromEntries(keys.map((key) => [key, true]));
}
