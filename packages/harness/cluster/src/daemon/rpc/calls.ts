// Defines the daemon's RPC calls, each with its parameters, its result and its progress events.
// Parameters arrive as JSON, possibly from another version of Corral, so the daemon validates them.
import { CallParams, ClusterError, componentNames } from '@corral/kit';
import type { CallContext } from '@corral/kit';
import { parseFault } from '@corral/check';
import type { FaultRecord, FaultSpec } from '@corral/check';
import type { OneShotResult } from '@corral/check/faults';
import { supportedRequestFaultKinds } from '../../model/runtime/request-faults.js';
import type { RequestFaultSpec, RequestFaultStatus } from '../../model/runtime/request-faults.js';
import type { HealTarget, NodeAction } from '../../model/runtime/runtime.js';
import type { ComponentName } from '../../model/installation/components.js';
import type { CodeRolloutReport } from '../dev/code-rollout.js';
import type { NodeHealing } from '../../model/events/event-times.js';
import type { ClusterUpdate, EventHistory } from '../../model/events/events.js';
import type { CloudConfigFile, ClusterSpec, Role } from '../../model/plan/cluster-plan.js';
import type { NodeFileRequest } from '../../model/planner/added-node.js';
import type { Progress } from '../../model/planner/up-options.js';
import type { ClusterStatus } from '../../model/status/status.js';
import type { NewSystem } from '../upgrade/system-change.js';
import type { UpgradeReport } from '../upgrade/upgrade-nodes.js';
import type { UpgradePlan } from '../upgrade/upgrade-plan.js';
import type { JoinedEvent } from './shared-boot.js';

/** The types of one call: its parameters (`words`), its result (`answer`) and its progress events. */
type CallSignature<Params, Result, Event = never> = {
  readonly words: Params;
  readonly answer: Result;
  readonly event: Event;
};

type NoParams = Readonly<Record<string, never>>;

export type DaemonCalls = {
  /** Whether the daemon is shutting the cluster down on its own. */
  readonly undoing: CallSignature<NoParams, boolean>;
  /** With `keep`, a failed boot leaves the cluster's files on disk. */
  readonly boot: CallSignature<{ readonly keep: boolean }, boolean, Progress | JoinedEvent>;
  readonly status: CallSignature<
    {
      readonly units?: boolean | undefined;
      /** Allows cached unit states instead of querying each node. */
      readonly asTold?: boolean | undefined;
      readonly fresh?: boolean | undefined;
      /** The PID of the calling process. */
      readonly caller?: number | undefined;
    },
    ClusterStatus
  >;
  /** Streams updates until the caller disconnects. */
  readonly watch: CallSignature<{ readonly after?: number | undefined }, undefined, ClusterUpdate>;
  /** With `elections`, the daemon first reads the members' logs to find elections that it has not recorded yet. */
  readonly events: CallSignature<
    { readonly after?: number | undefined; readonly elections?: boolean | undefined },
    // A timeline needs the additional fields.
    EventHistory & {
      readonly healings: readonly NodeHealing[];
      readonly centralNodes: readonly string[];
    }
  >;
  readonly act: CallSignature<
    { readonly node: string; readonly action: NodeAction },
    ClusterStatus,
    Progress
  >;
  readonly inject: CallSignature<
    {
      readonly spec: FaultSpec;
      readonly forMs: number;
      readonly allowMisses?: boolean | undefined;
    },
    FaultRecord | OneShotResult
  >;
  /** Fails as `inject` would, but changes nothing. */
  readonly checkFault: CallSignature<{ readonly spec: FaultSpec }, undefined>;
  readonly faults: CallSignature<NoParams, readonly FaultRecord[]>;
  readonly heal: CallSignature<HealTarget, ClusterStatus>;
  readonly reset: CallSignature<{ readonly user?: string | undefined }, ClusterStatus>;
  /** Starts watching new client connections, so that faults can be injected into their requests. */
  readonly watchRequests: CallSignature<NoParams, undefined>;
  /** Whether a process other than `caller` may have used the store. */
  readonly hasClients: CallSignature<{ readonly caller: number }, boolean>;
  readonly failNext: CallSignature<RequestFaultSpec, RequestFaultStatus>;
  /** Returns the status of a request fault, or undefined if the ID is unknown. */
  readonly nextFailure: CallSignature<
    { readonly id: number; readonly waitMs: number },
    RequestFaultStatus | undefined
  >;
  /** Cancels all pending request faults. */
  readonly forgetFailures: CallSignature<NoParams, undefined>;
  readonly addNode: CallSignature<
    {
      readonly role: Role;
      readonly user?: string | undefined;
      /** The node's own cloud-config. Without it, the node gets the file of its role. */
      readonly nodeFile?: NodeFileRequest | undefined;
    },
    string,
    Progress
  >;
  readonly removeNode: CallSignature<
    { readonly node: string; readonly user?: string | undefined },
    ClusterStatus,
    Progress
  >;
  readonly dev: CallSignature<
    {
      readonly component: ComponentName;
      /** The file with the code, which may exceed the size limit of a call. Without it, deployed code is removed. */
      readonly codeFile: string | undefined;
      readonly nodes: readonly string[] | undefined;
      readonly bootLater: readonly string[];
      /** See `DevOptions`. `inspectBrk` requires `inspect`. */
      readonly inspect: boolean;
      readonly inspectBrk: boolean;
    },
    CodeRolloutReport,
    Progress
  >;
  /** Rolls out `--set` options. */
  readonly set: CallSignature<
    { readonly settings: Readonly<Record<string, string>> },
    undefined,
    Progress
  >;
  /** Adds the rules to the plan, and opens the new ports. Loads no image. */
  readonly addRules: CallSignature<Pick<ClusterSpec, 'publish' | 'loadImage'>, undefined>;
  readonly upgrade: CallSignature<
    // `isNamed` is true if the user chose the system with `--to` or `--from`.
    { readonly system: NewSystem; readonly isNamed: boolean },
    UpgradeReport,
    Progress
  >;
  readonly upgradePlan: CallSignature<{ readonly system: NewSystem }, UpgradePlan>;
  /** Returns the plan and progress of the running upgrade, or undefined if there is none. */
  readonly upgradeProgress: CallSignature<NoParams, UpgradePlan | undefined>;
  /** Returns once no change to the nodes or their code is in progress. */
  readonly idle: CallSignature<NoParams, undefined>;
  /**
   * Shuts the cluster down, gracefully if `orderly` is set. A forced shutdown interrupts a graceful
   * one that is in progress.
   */
  readonly shutdown: CallSignature<
    { readonly remove: boolean; readonly orderly: boolean },
    boolean,
    Progress
  >;
};

export type CallName = keyof DaemonCalls;

export type CallHandlers = {
  readonly [C in CallName]: (
    params: DaemonCalls[C]['words'],
    context: CallContext,
  ) => DaemonCalls[C]['answer'] | Promise<DaemonCalls[C]['answer']>;
};

const noParams = (): NoParams => ({});

const paramParsers: { readonly [C in CallName]: (params: CallParams) => DaemonCalls[C]['words'] } =
  {
    undoing: noParams,
    boot: (params) => ({ keep: params.flag('keep') }),
    status: (params) => ({
      units: params.optionalFlag('units'),
      asTold: params.optionalFlag('asTold'),
      fresh: params.optionalFlag('fresh'),
      caller: params.optionalNumber('caller'),
    }),
    watch: (params) => ({ after: params.optionalNumber('after') }),
    events: (params) => ({
      after: params.optionalNumber('after'),
      elections: params.optionalFlag('elections'),
    }),
    act: (params) => ({
      node: params.text('node'),
      action: params.oneOf('action', ['start', 'stop', 'restart', 'reboot']),
    }),
    inject: (params) => ({
      spec: parseFault(params.any('spec')),
      forMs: params.optionalNumber('forMs') ?? 0,
      allowMisses: params.optionalFlag('allowMisses'),
    }),
    checkFault: (params) => ({ spec: parseFault(params.any('spec')) }),
    faults: noParams,
    heal: (params) => ({ id: params.optionalNumber('id'), node: params.optionalText('node') }),
    reset: (params) => ({ user: params.optionalText('user') }),
    watchRequests: noParams,
    hasClients: (params) => ({ caller: params.wholeNumber('caller') }),
    failNext: (params) => ({
      name: params.text('name'),
      kind: params.oneOf('kind', supportedRequestFaultKinds),
      count: params.wholeNumber('count'),
    }),
    nextFailure: (params) => ({
      id: params.wholeNumber('id'),
      waitMs: params.wholeNumber('waitMs'),
    }),
    forgetFailures: noParams,
    addNode: (params) => ({
      role: params.oneOf('role', ['central', 'worker']),
      user: params.optionalText('user'),
      nodeFile:
        params.any('nodeFile') === undefined ? undefined : parseNodeFile(params.inner('nodeFile')),
    }),
    removeNode: (params) => ({ node: params.text('node'), user: params.optionalText('user') }),
    dev: (params) => ({
      component: params.oneOf('component', componentNames),
      codeFile: params.optionalText('codeFile'),
      nodes: params.optionalTexts('nodes'),
      bootLater: params.optionalTexts('bootLater') ?? [],
      inspect: params.flag('inspect'),
      inspectBrk: params.flag('inspectBrk'),
    }),
    set(params) {
      const values = params.inner('settings');
      const names = Object.keys(params.any('settings') as object);
      return { settings: Object.fromEntries(names.map((name) => [name, values.text(name)])) };
    },
    addRules: (params) => ({
      publish: params.optionalTexts('publish'),
      loadImage: params.optionalTexts('loadImage'),
    }),
    upgrade: (params) => ({ system: parseSystem(params), isNamed: params.flag('isNamed') }),
    upgradePlan: (params) => ({ system: parseSystem(params) }),
    upgradeProgress: noParams,
    idle: noParams,
    shutdown: (params) => ({ remove: params.flag('remove'), orderly: params.flag('orderly') }),
  };

function parseNodeFile(params: CallParams): NodeFileRequest {
  return {
    cloudConfig: parseCloudConfigFile(params.inner('cloudConfig')),
    ignoreUnknown: params.flag('ignoreUnknown'),
  };
}

function parseCloudConfigFile(params: CallParams): CloudConfigFile {
  const path = params.optionalText('path');
  return { file: params.text('file'), text: params.text('text'), ...(path && { path }) };
}

function parseSystem(params: CallParams): NewSystem {
  const system = params.inner('system');
  return {
    image: system.optionalText('image'),
    code: system.optionalText('code') ?? null,
    folder: system.optionalText('folder'),
  };
}

/** Throws ClusterError E_FAILED if there is no call with this name. */
export function parseCallName(name: string): CallName {
  if (Object.hasOwn(paramParsers, name)) return name as CallName;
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
  const invalidParamsError = (problem: string): Error =>
    new ClusterError('E_CONFIG', `the cluster daemon ${problem}`);
  return handlers[call](
    paramParsers[call](new CallParams(call, rawParams, invalidParamsError)),
    context,
  );
}
