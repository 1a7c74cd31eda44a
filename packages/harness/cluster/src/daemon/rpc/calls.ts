// Defines the daemon's RPC calls, each with its parameters, its result and its progress events.
// Parameters arrive as JSON, possibly from another version of Corral, so the daemon validates them.
import { ClusterError, componentNames } from '@corral/kit';
import type { CallContext } from '@corral/kit';
import { fields, oneOf, validateJson } from '@corral/kit/schema';
import { parseFault } from '@corral/check';
import type { FaultRecord, FaultSpec } from '@corral/check';
import type { OneShotResult } from '@corral/check/faults';
import * as v from 'valibot';
import { supportedRequestFaultKinds } from '../../model/runtime/request-faults.js';
import type { RequestFaultSpec, RequestFaultStatus } from '../../model/runtime/request-faults.js';
import type { CodeRolloutReport } from '../dev/code-rollout.js';
import type { NodeHealing } from '../../model/events/event-times.js';
import type { ClusterUpdate, EventHistory } from '../../model/events/events.js';
import type { Progress } from '../../model/planner/up-options.js';
import type { ClusterStatus } from '../../model/status/status.js';
import type { UpgradeReport } from '../upgrade/upgrade-nodes.js';
import type { UpgradePlan } from '../upgrade/upgrade-plan.js';
import type { JoinedEvent } from './shared-boot.js';

/** The types of one call: its parameters (`words`), its result (`answer`) and its progress events. */
type CallSignature<Params, Result, Event = never> = {
  readonly words: Params;
  readonly answer: Result;
  readonly event: Event;
};

type CallDefinition<Signature extends { readonly words: unknown }> = {
  readonly parse: (params: unknown, name: string) => Signature['words'];
  /** Never set. It only carries the types. */
  readonly signature?: Signature;
};

const text = v.string();
const optionalText = v.optional(text);
const optionalNumber = v.optional(v.number());
const optionalFlag = v.optional(v.boolean());
const flag = v.optional(v.boolean(), false);
const integer = v.pipe(v.number(), v.safeInteger());
const texts = v.pipe(v.array(text, 'a list of strings'), v.readonly());
const spec = v.pipe(
  v.unknown(),
  v.transform((value): FaultSpec => parseFault(value)),
);
const system = fields({
  image: optionalText,
  code: v.nullish(text, null),
  folder: v.nullish(text, () => undefined),
});
const nodeFile = fields({
  cloudConfig: fields({ file: text, text, path: v.exactOptional(text) }),
  ignoreUnknown: flag,
});

const calls = {
  /** Whether the daemon is shutting the cluster down on its own. */
  undoing: takes({}).returns<boolean>(),
  /** With `keep`, a failed boot leaves the cluster's files on disk. */
  boot: takes({ keep: flag }).returns<boolean, Progress | JoinedEvent>(),
  status: takes({
    units: optionalFlag,
    /** Allows cached unit states instead of querying each node. */
    asTold: optionalFlag,
    fresh: optionalFlag,
    /** The PID of the calling process. */
    caller: optionalNumber,
  }).returns<ClusterStatus>(),
  /** Streams updates until the caller disconnects. */
  watch: takes({ after: optionalNumber }).returns<undefined, ClusterUpdate>(),
  /** With `elections`, the daemon first reads the members' logs to find elections that it has not recorded yet. */
  events: takes({ after: optionalNumber, elections: optionalFlag }).returns<
    // A timeline needs the additional fields.
    EventHistory & {
      readonly healings: readonly NodeHealing[];
      readonly centralNodes: readonly string[];
    }
  >(),
  act: takes({
    node: text,
    action: oneOf(['start', 'stop', 'restart', 'reboot']),
  }).returns<ClusterStatus, Progress>(),
  inject: takes({
    spec,
    forMs: v.optional(v.number(), 0),
    allowMisses: optionalFlag,
  }).returns<FaultRecord | OneShotResult>(),
  /** Fails as `inject` would, but changes nothing. */
  checkFault: takes({ spec }).returns<undefined>(),
  faults: takes({}).returns<readonly FaultRecord[]>(),
  heal: takes({ id: optionalNumber, node: optionalText }).returns<ClusterStatus>(),
  reset: takes({ user: optionalText }).returns<ClusterStatus>(),
  /** Starts watching new client connections, so that faults can be injected into their requests. */
  watchRequests: takes({}).returns<undefined>(),
  /** Whether a process other than `caller` may have used the store. */
  hasClients: takes({ caller: integer }).returns<boolean>(),
  failNext: takes({
    name: text,
    kind: oneOf<RequestFaultSpec['kind']>(supportedRequestFaultKinds),
    count: integer,
  }).returns<RequestFaultStatus>(),
  /** Returns the status of a request fault, or undefined if the ID is unknown. */
  nextFailure: takes({ id: integer, waitMs: integer }).returns<RequestFaultStatus | undefined>(),
  /** Cancels all pending request faults. */
  forgetFailures: takes({}).returns<undefined>(),
  addNode: takes({
    role: oneOf(['central', 'worker']),
    user: optionalText,
    /** The node's own cloud-config. Without it, the node gets the file of its role. */
    nodeFile: v.optional(nodeFile),
  }).returns<string, Progress>(),
  removeNode: takes({ node: text, user: optionalText }).returns<ClusterStatus, Progress>(),
  dev: takes({
    component: oneOf([...componentNames, 'proxy']),
    isReplacement: flag,
    /** The file with the code, which may exceed the size limit of a call. Without it, deployed code is removed. */
    codeFile: optionalText,
    nodes: v.optional(texts),
    bootLater: v.optional(texts, []),
    /** See `DevOptions`. `inspectBrk` requires `inspect`. */
    inspect: flag,
    inspectBrk: flag,
  }).returns<CodeRolloutReport, Progress>(),
  /** Rolls out `--set` options. */
  set: takes({ settings: v.record(text, text) }).returns<undefined, Progress>(),
  /** Adds the rules to the plan, and opens the new ports. Loads no image. */
  addRules: takes({
    publish: v.optional(texts),
    loadImage: v.optional(texts),
  }).returns<undefined>(),
  /** `isNamed` is true if the user chose the system with `--to` or `--from`. */
  upgrade: takes({ system, isNamed: flag }).returns<UpgradeReport, Progress>(),
  upgradePlan: takes({ system }).returns<UpgradePlan>(),
  /** Returns the plan and progress of the running upgrade, or undefined if there is none. */
  upgradeProgress: takes({}).returns<UpgradePlan | undefined>(),
  /** Returns once no change to the nodes or their code is in progress. */
  idle: takes({}).returns<undefined>(),
  /**
   * Shuts the cluster down, gracefully if `orderly` is set. A forced shutdown interrupts a graceful
   * one that is in progress.
   */
  shutdown: takes({ remove: flag, orderly: flag }).returns<boolean, Progress>(),
};

export type DaemonCalls = {
  readonly [C in keyof typeof calls]: NonNullable<(typeof calls)[C]['signature']>;
};

export type CallName = keyof DaemonCalls;

export type CallHandlers = {
  readonly [C in CallName]: (
    params: DaemonCalls[C]['words'],
    context: CallContext,
  ) => DaemonCalls[C]['answer'] | Promise<DaemonCalls[C]['answer']>;
};

/** Throws ClusterError E_FAILED if there is no call with this name. */
export function parseCallName(name: string): CallName {
  if (Object.hasOwn(calls, name)) return name as CallName;
  throw new ClusterError(
    'E_FAILED',
    `the cluster daemon does not support "${name}": it was started by a different version of Corral`,
    { remedies: ['corral stop && corral start  # restarts the daemon with this version'] },
  );
}

/** Parses a call's parameters and runs its handler. Throws ClusterError E_CONFIG if the parameters are invalid. */
export async function dispatchCall<C extends CallName>(
  handlers: CallHandlers,
  call: C,
  rawParams: Readonly<Record<string, unknown>>,
  context: CallContext,
): Promise<DaemonCalls[C]['answer']> {
  const definitions: { readonly [Name in CallName]: CallDefinition<DaemonCalls[Name]> } = calls;
  // JSON has no undefined, so null also stands for an omitted parameter.
  const params = Object.entries(rawParams).filter(([, value]) => value !== null);
  return handlers[call](definitions[call].parse(Object.fromEntries(params), call), context);
}

/** Defines a call. Its type has only the plain parameters, because the published types cannot refer to valibot. */
function takes<Entries extends v.ObjectEntries>(entries: Entries) {
  const parse = (params: unknown, name: string) =>
    validateJson(fields(entries), params, {
      subject: `the call "${name}" to the cluster daemon`,
      createError: (problem) => new ClusterError('E_CONFIG', problem),
    });
  return {
    returns: <Result, Event = never>(): CallDefinition<
      CallSignature<ReturnType<typeof parse>, Result, Event>
    > => ({ parse }),
  };
}
